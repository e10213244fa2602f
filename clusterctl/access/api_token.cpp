#include "access/api_token.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <format>

#include "base/digest.h"
#include "base/json_fields.h"

namespace clusterctl::access {
namespace {

constexpr std::string_view kPrefix = "CCTA-1-";
constexpr size_t kIdSize = 12, kSecretSize = 40;

bool all_of(std::string_view text, std::string_view letters) {
  return text.find_first_not_of(letters) == std::string_view::npos;
}

}  // namespace

std::string api_token_text(std::string_view id, std::string_view secret) {
  return std::format("{}{}-{}", kPrefix, id, secret);
}

std::optional<std::string> api_token_id(std::string_view text) {
  if (!text.starts_with(kPrefix)) return std::nullopt;
  text.remove_prefix(kPrefix.size());
  if (text.size() != kIdSize + 1 + kSecretSize || text[kIdSize] != '-') return std::nullopt;
  const std::string_view id = text.substr(0, kIdSize);
  const bool good = all_of(id, "abcdefghijklmnopqrstuvwxyz0123456789") &&
                    all_of(text.substr(kIdSize + 1), "0123456789abcdef");
  if (!good) return std::nullopt;
  return std::string(id);
}

bool token_matches(const ApiToken& token, std::string_view text) {
  const std::string digest = sha256_hex(text);
  return digest.size() == token.digest.size() &&
         CRYPTO_memcmp(digest.data(), token.digest.data(), digest.size()) == 0;
}

static void convert(JsonFields& f, Role& role) {
  f.word(role, role_words());
}

static void convert(JsonFields& f, Scope& scope) {
  f.required("selector", scope.selector);
  f.required("host_group", scope.host_group);
}

static void convert(JsonFields& f, ApiToken& t) {
  f.required("id", t.id).not_empty();
  f.required("name", t.name);
  f.required("by", t.by);
  f.required("created", t.created);
  f.required("expires", t.expires);
  f.unless_empty("held", t.held);
  if (f.is_record()) f.required("digest", t.digest).not_empty();

  const bool has_role = !t.grant.roles.empty();
  Role role = has_role ? *role_named(t.grant.roles.words().front()) : Role::kViewer;
  const bool read_role = f.field_if(has_role, "role", role).in() != nullptr;
  const bool read_scope =
      f.field_if(!t.grant.scope.empty(), "scope", t.grant.scope).in() != nullptr;
  if (read_scope) f.member("role").must_exist();
  // Without this, a record that has lost one of the two would pass for another token.
  std::string limited_by = t.grant.scope.empty() ? "role" : "scope";
  JsonFields limit = f.field_if(has_role && f.is_record(), "limited_by", limited_by);
  limit.one_of({"role", "scope"});
  if (limit.in()) f.member(limited_by == "scope" ? "scope" : "role").must_exist();
  // A program that knows no roles must take such a token for less than it is.
  bool read_only = t.read_only || (f.is_record() ? has_role : t.grant.only_reads());
  f.required("read_only", read_only);
  if (!f.reading()) return;
  if (read_role) t.grant.roles = {role};
  t.read_only = read_only && !read_role;
}

Json token_view(const ApiToken& token) {
  Json out{{"kind", "api"}, {"role", nullptr}, {"scope", nullptr}, {"held", false}};
  out.update(encode_view(token));
  return out;
}

Json to_record(const ApiToken& token) {
  return encode_record(token);
}

Result<ApiToken> api_token_from_record(const Json& record) {
  return decode_record<ApiToken>(record);
}

}  // namespace clusterctl::access
