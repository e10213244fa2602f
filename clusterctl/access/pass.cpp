#include "access/pass.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <format>
#include <optional>

#include "base/digest.h"
#include "base/json.h"
#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::access {
namespace {

// In the order of Pass::Kind.
constexpr std::array<std::string_view, 3> kPassKinds{"socket", "controller", "session"};
// A leader that knows no roles refuses such a kind, instead of granting everything.
constexpr std::string_view kWithRoles = "-with-roles";

// Hexadecimal digits survive a header and a URL, and mask_tokens() hides them all.
std::string pass_digits(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) out += std::format("{:02x}", static_cast<unsigned char>(c));
  return out;
}

std::string pass_bytes(std::string_view digits) {
  std::string out;
  for (size_t i = 0; i + 1 < digits.size(); i += 2) {
    unsigned value = 0;
    std::from_chars(&digits[i], &digits[i] + 2, value, 16);
    out += static_cast<char>(value);
  }
  return out;
}

// Members that a later version adds are ignored, since controllers are upgraded one at a time.
std::optional<Pass> pass_of(std::string_view content) {
  const auto json = parse_json_object(content, "the pass");
  if (!json) return std::nullopt;
  const auto text = [&](std::string_view key) { return get_string(*json, key).value_or(""); };
  const auto roles = get_strings(*json, "roles");
  std::string word = text("kind");
  if (!roles || word.ends_with(kWithRoles) == roles->empty()) return std::nullopt;
  if (!roles->empty()) word.resize(word.size() - kWithRoles.size());
  const auto kind = std::ranges::find(kPassKinds, word);
  const auto expires = parse_time(text("expires"));
  if (kind == kPassKinds.end() || !expires || text("who").empty()) return std::nullopt;
  return Pass{static_cast<Pass::Kind>(kind - kPassKinds.begin()),
              text("who"),
              text("issuer"),
              *expires,
              text("token"),
              get_bool(*json, "read_only").value_or(true),
              parse_time(text("session_ends")).value_or(Time{}),
              Roles::of_words(*roles),
              text("login")};
}

// Returns the content of a pass if its signature is right.
std::optional<Pass> verified_pass(std::string_view text, std::string_view secret) {
  const size_t dash = text.rfind('-');
  if (secret.empty() || !text.starts_with(kPassPrefix) || dash < kPassPrefix.size())
    return std::nullopt;
  const std::string_view signed_part = text.substr(0, dash), given = text.substr(dash + 1);
  const std::string right = hmac_sha256_hex(secret, signed_part);
  if (given.size() != right.size() || CRYPTO_memcmp(given.data(), right.data(), right.size()) != 0)
    return std::nullopt;
  return pass_of(pass_bytes(signed_part.substr(kPassPrefix.size())));
}

}  // namespace

std::string sign_pass(const Pass& pass, std::string_view secret) {
  Json content{{"kind", kPassKinds.at(static_cast<size_t>(pass.kind))},
               {"who", pass.who},
               {"issuer", pass.issuer},
               {"expires", format_time(pass.expires)}};
  if (pass.kind == Pass::Kind::kSession) {
    content["token"] = pass.token;
    content["read_only"] = pass.read_only;
    content["session_ends"] = format_time(pass.session_ends);
  }
  if (!pass.login.empty()) content["login"] = pass.login;
  if (!pass.roles.empty()) {
    content["kind"] = plain_text(content["kind"]) + std::string(kWithRoles);
    content["roles"] = pass.roles.words();
  }
  const std::string signed_part = std::string(kPassPrefix) + pass_digits(dump_json(content));
  return signed_part + "-" + hmac_sha256_hex(secret, signed_part);
}

Result<Pass> read_pass(std::string_view text, std::string_view secret, Time now) {
  auto pass = verified_pass(text, secret);
  if (!pass) {
    return fail(Code::kUnauthenticated, "wrong_pass",
                "the pass is not from a controller of this group",
                "clusterctl controller ls on the leader shows the group");
  }
  if (now >= pass->expires + kPassClockDifference) {
    return fail(Code::kUnauthenticated, "pass_expired",
                std::format("the pass from {} expired on {}, and the leader's clock shows {}",
                            one_line(pass->issuer), format_time(pass->expires), format_time(now)),
                "synchronise the clocks of the controllers");
  }
  return std::move(*pass);
}

}  // namespace clusterctl::access
