#include "base/value_marks.h"

#include <algorithm>
#include <array>

#include "base/strings.h"

namespace clusterctl {

const Json* marked_value(const Json& value, const char* mark) {
  if (!value.is_object() || value.size() != 1 || value.begin().key() != mark) return nullptr;
  return &value.front();
}

bool holds_mark(const Json& value, const char* mark) {
  if (!value.is_structured()) return false;
  return marked_value(value, mark) ||
         std::any_of(value.begin(), value.end(),
                     [mark](const Json& item) { return holds_mark(item, mark); });
}

void remove_marks(Json& value, const char* mark) {
  if (const Json* inside = marked_value(value, mark)) value = Json(*inside);
  if (!value.is_structured()) return;
  for (Json& item : value) remove_marks(item, mark);
}

void mark_unsafe(Json& value) {
  if (value.is_structured() && !marked_value(value, kUnsafeMark)) {
    for (Json& item : value) mark_unsafe(item);
  }
  if (!value.is_string()) return;
  const auto has = [&value](const char* opening) {
    return value.get_ref<const std::string&>().contains(opening);
  };
  if (has("{{") || has("{%") || has("{#")) value = Json{{kUnsafeMark, value}};
}

bool name_has_secret_word(std::string_view name) {
  constexpr std::array kWords{"passw",      "passphrase", "secret",     "token",
                              "credential", "access_key", "access-key", "accesskey",
                              "api_key",    "apikey",     "accountkey", "private_key",
                              "unlock_key", "unlock-key", "unlockkey",  "authorization"};
  const std::string low = lower(name);
  return std::ranges::any_of(kWords, [&low](const char* word) { return low.contains(word); });
}

bool name_suggests_secret(std::string_view name) {
  if (name == "authorization-plugins") return false;  // a key of Docker's daemon.json
  const size_t cut = name.find_last_of("_-");
  const std::string last = lower(name.substr(cut + 1));
  return name_has_secret_word(name) || contains({"pass", "pw", "pwd", "pin"}, last) ||
         (cut != std::string_view::npos && contains({"key", "auth"}, last));
}

std::string password_in_url(std::string_view text) {
  constexpr size_t kNowhere = std::string_view::npos;
  while (!text.empty()) {
    std::string_view word = text.substr(0, text.find_first_of(" \t\r\n"));
    text.remove_prefix(std::min(text.size(), word.size() + 1));
    const size_t scheme = word.find("://");
    if (scheme != kNowhere) word.remove_prefix(scheme + 3);
    const size_t colon = word.find(':'), at = word.rfind('@');
    if (at == kNowhere || colon == kNowhere || colon + 1 >= at || word.find('/') < colon) continue;
    const std::string_view password = word.substr(colon + 1, at - colon - 1);
    // A password may hold a slash that nobody has escaped, but digits before one are a port.
    const size_t digits = password.find_first_not_of("0123456789");
    const bool is_port = digits != kNowhere && digits > 0 && password[digits] == '/';
    if (!is_port && !word.substr(at).starts_with("@sha256:")) return std::string(password);
  }
  return "";
}

}  // namespace clusterctl
