#include "controller/nodes/join_tokens.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <format>
#include <map>
#include <utility>
#include <vector>

#include "access/join_token.h"
#include "base/duration.h"
#include "base/ids.h"
#include "base/mask.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/state/change.h"
#include "controller/state/core.h"
#include "controller/state/edit.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::hours kDefaultLife{24};
constexpr std::chrono::hours kMaxLife{24 * 30};
constexpr std::chrono::hours kKeptAfterEnd{24 * 30};
constexpr int64_t kMaxUses = 10000;
constexpr size_t kMaxActive = 100;
constexpr size_t kMaxKept = 500;

Time end_of(const JoinToken& token) {
  return token.revoked ? std::min(*token.revoked, token.expires) : token.expires;
}

// Removes tokens that ended long ago, and the oldest ended ones if there are too many.
void drop_old(const std::map<std::string, JoinToken>& tokens, Time now, Change& change) {
  std::vector<const JoinToken*> ended;
  for (const auto& [id, token] : tokens) {
    if (state_word(token, now) != "active") ended.push_back(&token);
  }
  std::sort(ended.begin(), ended.end(), [](const JoinToken* a, const JoinToken* b) {
    return std::pair(end_of(*a), a->id) < std::pair(end_of(*b), b->id);
  });
  size_t kept = tokens.size();
  for (const JoinToken* token : ended) {
    if (kept < kMaxKept && now - end_of(*token) < kKeptAfterEnd) break;
    change.join_tokens[token->id] = std::nullopt;
    --kept;
  }
}

Result<std::chrono::seconds> life_of(const Json& body) {
  const auto it = body.find("expires");
  if (it == body.end() || it->is_null()) return std::chrono::seconds(kDefaultLife);
  const auto life = parse_duration_within(plain_text(*it), {.most = kMaxLife});
  if (!life) return fail(life.error());
  return std::chrono::duration_cast<std::chrono::seconds>(*life);
}

}  // namespace

Result<NewJoinToken> JoinTokens::create(const Json& body, const Caller& caller) {
  if (auto ok = check_keys(body, {"expires", "uses"}, "a request for a join token"); !ok)
    return fail(ok.error());
  const auto life = life_of(body);
  if (!life) return fail(life.error());
  const auto uses = get_int(body, "uses", 1);
  if (!uses) return fail(uses.error());
  if (*uses < 1 || *uses > kMaxUses)
    return fail(Code::kInvalid, "out_of_range",
                std::format("\"uses\" is how many machines may join with it: 1 to {}", kMaxUses));
  Edit edit(core_, caller);
  const auto now = edit.state();
  const Time time = edit.now();
  const auto active =
      std::count_if(now->join_tokens.begin(), now->join_tokens.end(),
                    [&](const auto& t) { return state_word(t.second, time) == "active"; });
  if (static_cast<size_t>(active) >= kMaxActive)
    return fail(Code::kConflict, "too_many_tokens",
                std::format("{} join tokens are active", active),
                "clusterctl cluster token revoke ID ends those that nobody needs");
  NewJoinToken made;
  JoinToken& t = made.token;
  do {
    t.id = random_base32(access::kJoinTokenIdSize);
  } while (now->join_tokens.count(t.id) != 0);
  const std::string secret = random_base32(access::kJoinTokenSecretSize);
  t.digest = access::digest(secret);
  t.by = caller.name();
  t.created = time;
  t.expires = time + *life;
  if (const auto maker = now->tokens.find(caller.trace().token); maker != now->tokens.end())
    t.expires = std::min(t.expires, maker->second.expires.value_or(t.expires));
  t.uses = *uses;
  const std::string& ca = core_.settings().ca_fingerprint;
  made.text = access::format({ca.empty() ? access::no_authority() : ca, t.id, secret});
  edit.change.what =
      std::format("make join token {} (uses={} expires={})", t.id, t.uses, format_time(t.expires));
  drop_old(now->join_tokens, time, edit.change);
  edit.change.join_tokens[t.id] = t;
  edit.change.add_event(
      "cluster.updated", "", "",
      std::format("join token {} for {} machines until {}", t.id, t.uses, format_time(t.expires)));
  if (auto done = edit.commit(); !done) return fail(done.error());
  return made;
}

Result<JoinToken> JoinTokens::revoke(std::string_view id, const Caller& caller) {
  Edit edit(core_, caller);
  const auto now = edit.state();
  const auto it = now->join_tokens.find(std::string(id));
  if (it == now->join_tokens.end())
    return fail(
        Code::kNotFound, "no_such_token",
        std::format("there is no join token \"{}\"", truncate_utf8(one_line(mask_tokens(id)), 40)),
        "clusterctl cluster token ls --join lists them");
  JoinToken token = it->second;
  if (state_word(token, edit.now()) != "active") return token;
  token.revoked = edit.now();
  token.revoked_by = caller.name();
  edit.change.what = "revoke join token " + token.id;
  edit.change.join_tokens[token.id] = token;
  edit.change.add_event("cluster.updated", "", "", std::format("join token {} revoked", token.id));
  if (auto done = edit.commit(); !done) return fail(done.error());
  return token;
}

Result<JoinToken> JoinTokens::authenticate(const Json& body) const {
  const auto refuse = [](std::string reason, std::string message) {
    return fail(Code::kUnauthenticated, std::move(reason), std::move(message),
                "ask for a new one: clusterctl cluster token create --join on the controller");
  };
  const auto given = get_string(body, "token");
  if (!given) return fail(given.error());
  const auto text = access::parse_join_token(*given);
  if (!text) return refuse(text.error().reason, text.error().message);
  const std::string& ca = core_.settings().ca_fingerprint;
  if (text->ca != (ca.empty() ? access::no_authority() : ca))
    return refuse("other_authority", "this join token belongs to another controller");
  const auto now = core_.state();
  const auto it = now->join_tokens.find(text->id);
  if (it == now->join_tokens.end() ||
      !access::same_digest(it->second.digest, access::digest(text->secret)))
    return refuse("wrong_join_token", "this controller does not know the join token");
  const JoinToken& token = it->second;
  const std::string_view word = state_word(token, core_.clock().now());
  if (word == "revoked")
    return refuse("join_token_revoked", std::format("join token {} was revoked at {}", token.id,
                                                    format_time(*token.revoked)));
  if (word == "used")
    return refuse("join_token_used", std::format("join token {} is used up: {} of {} machines have "
                                                 "joined with it",
                                                 token.id, token.used, token.uses));
  if (word == "expired")
    return refuse("join_token_expired",
                  std::format("join token {} expired at {}", token.id, format_time(token.expires)));
  return token;
}

}  // namespace clusterctl::controller
