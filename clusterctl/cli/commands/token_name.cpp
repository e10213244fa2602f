#include "cli/commands/token_name.h"

#include <format>

#include "access/api_token.h"
#include "access/join_token.h"
#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Returns the id of a full token, or any other argument as given.
Result<std::string> token_name(const std::string& given, TokenKind kind) {
  std::string word = trim(given);
  const std::string mark = lower(word.substr(0, 5));
  const bool join = mark == "cctj-";
  if (!join && mark != "ccta-") return word;
  if (join != (kind == TokenKind::kJoin))
    return fail(
        Code::kInvalid, "usage",
        join ? "one of the arguments is a join token" : "one of the arguments is an API token",
        join ? "revoke it with --join" : "revoke it without --join");
  if (join) {
    if (const auto parsed = access::parse_join_token(word)) return parsed->id;
  } else if (const auto id = access::api_token_id(word)) {
    return *id;
  }
  return fail(Code::kInvalid, "usage", "one of the arguments is an incomplete token",
              "give the whole token or its id; see clusterctl cluster token ls [--join]");
}

const Json* find_token(const Json& list, const std::string& word, TokenKind kind) {
  for (const Json& token : list) {
    if (text(token, "id") == word || (kind == TokenKind::kApi && text(token, "name") == word))
      return &token;
  }
  return nullptr;
}

constexpr const char* path_of(TokenKind kind) {
  return kind == TokenKind::kJoin ? "/v1/join-tokens" : "/v1/tokens";
}

// If the name belongs to a token of the other kind, the hint says how to revoke that one.
Error no_such_token(Session& session, const std::string& word, TokenKind kind) {
  const bool join = kind == TokenKind::kJoin;
  const TokenKind other = join ? TokenKind::kApi : TokenKind::kJoin;
  const std::string shown = clean(truncate_utf8(word, 80));
  Error error{Code::kNotFound,
              "no_such_token",
              std::format("there is no {}token \"{}\"", join ? "join " : "", shown),
              std::format("clusterctl cluster token ls{} lists them", join ? " --join" : ""),
              {}};
  const auto others = session.get_all(path_of(other), {}, "tokens");
  if (!others || !find_token(*others, word, other)) return error;
  error.message = std::format("\"{}\" is {}", shown, join ? "an API token" : "a join token");
  error.hint = std::format("clusterctl cluster token revoke {}{}", join ? "" : "--join ", shown);
  return error;
}

}  // namespace

Result<std::vector<Json>> named_tokens(Session& session, const std::vector<std::string>& names,
                                       TokenKind kind) {
  std::vector<std::string> words;
  for (const std::string& name : names) {
    auto word = token_name(name, kind);
    if (!word) return fail(word.error());
    words.push_back(std::move(*word));
  }
  const auto list = session.get_all(path_of(kind), {}, "tokens");
  if (!list) return fail(list.error());
  return look_up_all(words, [&](const std::string& word) -> Result<Json> {
    if (const Json* token = find_token(*list, word, kind)) return *token;
    return fail(no_such_token(session, word, kind));
  });
}

}  // namespace clusterctl::cli
