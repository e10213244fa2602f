// Creates and revokes named API tokens.
// A token that may write gives root on every node, so every change is recorded as an event. Any
// thread may call it.
#pragma once

#include <string>
#include <string_view>

#include "access/api_token.h"
#include "base/error.h"
#include "base/json.h"
#include "controller/state/caller.h"

namespace clusterctl::controller {

class Core;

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

 private:
  Core& core_;
};

}  // namespace clusterctl::controller
