// Creates and revokes named API tokens.
// A token that may write gives root on every node, so every change is recorded as an event. Any
// thread may call it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/api_token.h"
#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"

namespace clusterctl::controller {

class Core;
class Edit;
struct State;

struct NewToken {
  access::ApiToken token;
  std::string text;  // returned once and never stored
};

class Tokens {
 public:
  explicit Tokens(Core& core) : core_(core) {}

  // `body` is {"name", "expires"?: time or duration, "read_only"?, "role"?,
  // "scope"?: {"selector"?, "host_group"?}}.
  Result<NewToken> create(const Json& body, const Caller& caller);
  // `ref` is an id or a name. The token stops working immediately, and so do the join tokens
  // that it has made.
  Status revoke(std::string_view ref, const Caller& caller);
  // Lets a held token work again. It changes nothing for another one.
  Status confirm(std::string_view ref, const Caller& caller);

 private:
  Core& core_;
};

// Any token of a backup may have been revoked since. This holds the API tokens, and ends the join
// tokens, which are made for one occasion.
void hold_tokens_after_restore(Edit& edit);
// Returns the warning about held tokens, if there are any.
std::optional<Problem> held_tokens(const State& state, Time now);

}  // namespace clusterctl::controller
