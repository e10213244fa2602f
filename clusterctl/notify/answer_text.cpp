#include "notify/answer_text.h"

#include <algorithm>
#include <vector>

#include "base/json.h"
#include "base/strings.h"
#include "notify/urls.h"

namespace clusterctl::notify {
namespace {

// Gotify has the first member, Discord and Mattermost the second. Teams and Google Chat nest theirs
// in `error`, and Slack answers in plain text.
std::string words_of_answer(std::string_view body) {
  const auto whole = parse_json_object(body, "the answer");
  if (!whole) return trim(body).starts_with('<') ? "" : std::string(body);
  const bool nested = whole->contains("error") && whole->at("error").is_object();
  const Json& object = nested ? whole->at("error") : *whole;
  for (const char* key : {"errorDescription", "message", "detail", "error"}) {
    if (std::string said = get_string(object, key).value_or(""); !said.empty()) return said;
  }
  return "";
}

// Returns the segments of the path and the values of the query. A server may encode what it
// repeats, so their long runs of letters and digits count too.
std::vector<std::string> possible_tokens(std::string_view url) {
  constexpr size_t kShortestToken = 4, kShortestRun = 8;
  std::string rest = lower(url.substr(std::min(origin_of(url).size(), url.size())));
  std::ranges::replace_if(rest, [](char c) { return c == '?' || c == '&'; }, '/');
  std::vector<std::string> out;
  for (const std::string& part : split(rest, '/', true)) {
    std::string value = part.substr(part.find('=') + 1);
    // Gotify's path is also the name of the field that it may miss.
    if (value.size() < kShortestToken || value == "message") continue;
    out.push_back(value);
    std::ranges::replace_if(
        value, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, ' ');
    for (const std::string& run : split(value, ' ', true)) {
      if (run.size() >= kShortestRun) out.push_back(run);
    }
  }
  return out;
}

}  // namespace

std::string reason_in_answer(std::string_view body, std::string_view url) {
  constexpr size_t kLongestQuote = 200;
  std::string said = words_of_answer(body);
  std::ranges::replace_if(said, [](char c) { return c < ' ' || c > '~'; }, ' ');
  const auto tokens = possible_tokens(url);
  std::vector<std::string> words = split(said, ' ', true);
  for (std::string& word : words) {
    const auto is_in_word = [small = lower(word)](const std::string& token) {
      return small.contains(token);
    };
    if (std::ranges::any_of(tokens, is_in_word)) word = "…";
  }
  said = join(words, " ");
  return said.size() <= kLongestQuote ? said : truncate_utf8(said, kLongestQuote) + "…";
}

}  // namespace clusterctl::notify
