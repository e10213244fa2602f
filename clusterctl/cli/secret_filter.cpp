#include "cli/secret_filter.h"

#include <algorithm>
#include <cctype>

#include "base/mask.h"
#include "base/names.h"
#include "base/strings.h"
#include "base/value_marks.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr const char* kHiddenMark = "***";
constexpr size_t kShortestSecret = 6;  // Removing shorter values would destroy the texts.
constexpr size_t kNowhere = std::string::npos;
constexpr std::string_view kEndOfValue = " \t\r\n\"'\\<>";

bool is_in_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-';
}

// A version, an address, a path or a choice is such a word. A URL or a command line is not.
bool is_single_word(const Json& value) {
  if (!value.is_string()) return value.is_primitive();
  const auto& word = value.get_ref<const std::string&>();
  return word.find("://") == kNowhere && std::ranges::all_of(word, [](char c) {
           return is_in_name(c) || std::string_view(".:/+~[]").find(c) != kNowhere;
         });
}

size_t end_of_value(const std::string& text, size_t from, std::string_view ends = kEndOfValue) {
  return std::min(text.find_first_of(ends, from), text.size());
}

// The parts of a URL after "://", as positions in a text.
struct UrlParts {
  size_t login, host, path, end;
};

// A password may hold a slash that nobody has escaped, so the login reaches to the last "@".
UrlParts url_parts(const std::string& text, size_t scheme_end) {
  const size_t login = scheme_end + 3, end = end_of_value(text, login);
  const size_t at = std::string_view(text).substr(login, end - login).rfind('@');
  const size_t host = at == kNowhere ? login : login + at + 1;
  return {login, host, std::min(end, end_of_value(text, host, "/?# \n")), end};
}

// A webhook has its secret in the path, so only the scheme and the host stay.
void cut_urls(std::string& text) {
  for (size_t at = 0; (at = text.find("://", at)) != kNowhere; at += 3) {
    const UrlParts url = url_parts(text, at);
    if (text.find('/', url.login) < url.host) {  // The "@" may as well belong to the path.
      text.replace(url.login, url.end - url.login, kHiddenMark);
      continue;
    }
    if (url.end - url.path > 1) text.replace(url.path, url.end - url.path, "/***");
    if (url.host > url.login) text.replace(url.login, url.host - url.login, "***@");
  }
}

// A text that was shortened may begin or end inside a key.
void cut_private_keys(std::string& text) {
  constexpr std::string_view kMark = "PRIVATE KEY-----";
  for (size_t at = 0; (at = text.find(kMark)) != kNowhere;) {
    const size_t dashes = text.rfind("-----", at);
    const bool begins = dashes != kNowhere && text.compare(dashes, 10, "-----BEGIN") == 0;
    const size_t last = begins ? text.find(kMark, at + 1) : at, first = begins ? dashes : 0;
    text.replace(first, last == kNowhere ? kNowhere : last + kMark.size() - first, kHiddenMark);
  }
}

void cut_marked_tokens(std::string& text) {
  for (const std::string_view mark :
       {"SWMTKN-", "SWMKEY-", "AGE-SECRET-KEY-", "Bearer ", "Basic ", "AKIA"}) {
    for (size_t at = 0; (at = text.find(mark, at)) != kNowhere;) {
      at += mark.size();
      text.replace(at, end_of_value(text, at) - at, kHiddenMark);
    }
  }
}

// Returns where the value begins in `name=value`, `"name": "value"` or `--name value`.
size_t value_after(const std::string& text, size_t name, size_t name_end) {
  const size_t value = std::min(text.find_first_not_of("\\\"':= ", name_end), text.size());
  const std::string_view between = std::string_view(text).substr(name_end, value - name_end);
  const bool assigns = between.find_first_of(":=") != kNowhere;
  return assigns || (text[name] == '-' && !between.empty()) ? value : kNowhere;
}

// A value after a quote reaches to the next one that is not escaped.
size_t end_of_argument(const std::string& text, size_t value) {
  const char quote = text[value - 1];
  if (quote != '"' && quote != '\'') return end_of_value(text, value, " \t\r\n");
  size_t end = value;
  while (end < text.size() && text[end] != quote && text[end] != '\n')
    end += text[end] == '\\' ? 2 : 1;
  return std::min(end, text.size());
}

// Cuts the password in `curl -u NAME:PASSWORD`, also where the words are the entries of a list.
void cut_logins(std::string& text) {
  for (const std::string_view option : {"-u", "-U", "--user", "--proxy-user"}) {
    for (size_t at = 0; (at = text.find(option, at)) != kNowhere; at += option.size()) {
      const size_t login = text.find_first_not_of("\\\"',= ", at + option.size());
      if (login == kNowhere || (at > 0 && is_in_name(text[at - 1]))) continue;
      const size_t colon = end_of_value(text, login, ": \t\r\n"),
                   end = end_of_argument(text, login);
      if (colon < end && text[colon] == ':') text.replace(colon + 1, end - colon - 1, kHiddenMark);
    }
  }
}

// Returns the text as it stands between these quotes in JSON or Python.
std::string escaped_for(char quote, std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == quote || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

// Cuts the values of names such as "password", and long hexadecimal words such as the daemon's own
// token. The digest of an image stays.
void cut_by_names(std::string& text, const std::set<std::string, std::less<>>& names) {
  constexpr size_t kShortestHexToken = 40;
  for (size_t at = 0; at < text.size(); ++at) {
    size_t end = at;
    while (end < text.size() && is_in_name(text[end])) ++end;
    const std::string_view word = std::string_view(text).substr(at, end - at);
    if (word.size() >= kShortestHexToken &&
        word.find_first_not_of("0123456789abcdef") == kNowhere &&
        !std::string_view(text).substr(0, at).ends_with("sha256:")) {
      text.replace(at, word.size(), kHiddenMark);
      continue;
    }
    const size_t value = word.empty() || end == text.size() ? kNowhere : value_after(text, at, end);
    // The audit's "token:ci" names a caller.
    const bool is_caller = word == "token" && value == end + 1 && text[end] == ':';
    if (value != kNowhere && !is_caller && (name_suggests_secret(word) || names.contains(word)))
      text.replace(value, end_of_argument(text, value) - value, kHiddenMark);
    at = end;
  }
}

}  // namespace

void SecretFilter::remember_text(std::string_view text) {
  // A report holds addresses anyway.
  if (text.size() < kShortestSecret || is_ip(text.substr(0, text.find('/')))) return;
  const std::string json = escaped_for('"', text), python = escaped_for('\'', text);
  for (const std::string& form :
       {std::string(text), json, python, escaped_for('"', json), escaped_for('"', python)})
    by_beginning_[form.substr(0, kShortestSecret)].insert(form);
}

void SecretFilter::remember(const Json& value) {
  if (value.is_structured()) {
    for (const Json& item : value) remember(item);
    return;
  }
  for (const std::string& line : split(plain_text(value), '\n', true)) {
    remember_text(trim(line));
    const size_t scheme_end = line.find("://");
    if (scheme_end == kNowhere) continue;
    const UrlParts url = url_parts(line, scheme_end);
    remember_text(line.substr(url.path, url.end - url.path));
    if (const size_t colon = line.find(':', url.login); colon < url.host)
      remember_text(line.substr(colon + 1, url.host - colon - 2));
  }
}

void SecretFilter::hide(Json& value) {
  if (value.is_boolean() || value.is_null() || (value.is_string() && plain_text(value).empty()))
    return;
  remember(value);
  value = kHiddenMark;
}

void SecretFilter::hide_variables(Json& vars) {
  for (auto it = vars.begin(); it != vars.end(); ++it) {
    const bool is_open = field(field(variables_, it.key()), "secret") == false;
    if (!variables_.contains(it.key())) names_.insert(it.key());
    if (!is_open || !is_single_word(*it)) hide(*it);
  }
}

bool SecretFilter::may_miss_former_value(const std::string& name, const Json& shown) const {
  return field(field(variables_, name), "secret") != true &&
         (shown.is_null() || shown == kHiddenMark);
}

void SecretFilter::hide_in_answer(Json& value) {
  if (!value.is_structured()) return;
  for (auto it = value.begin(); it != value.end(); ++it) {
    const std::string key = value.is_object() ? it.key() : "";
    if (key.ends_with("vars") && it->is_object()) {
      hide_variables(*it);
    } else if (it->is_string() && name_has_secret_word(key)) {
      hide(*it);
    } else {
      hide_in_answer(*it);
    }
  }
}

void SecretFilter::hide_in_configuration(Json& value, const std::string& key) {
  if (value.is_structured()) {
    for (auto it = value.begin(); it != value.end(); ++it) {
      if (key == "env") {
        hide(*it);
      } else {
        hide_in_configuration(*it, value.is_object() ? it.key() : key);
      }
    }
    return;
  }
  const std::string given = plain_text(value);
  if (given.find("://") != kNowhere) {
    remember(value);
    std::string shown = given.substr(0, end_of_value(given, 0));
    cut_urls(shown);
    value = shown;
  } else if (!is_single_word(value) || (name_has_secret_word(key) && !given.starts_with('/'))) {
    hide(value);
  }
}

std::string SecretFilter::without_known_values(std::string_view text) const {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const std::string_view rest = text.substr(at);
    size_t length = 0;
    const auto values = by_beginning_.find(std::string(rest.substr(0, kShortestSecret)));
    if (values != by_beginning_.end()) {
      // The values are in descending order, so the first one that fits is the longest.
      const auto found = std::ranges::find_if(
          values->second, [&](const std::string& value) { return rest.starts_with(value); });
      if (found != values->second.end()) length = found->size();
    }
    out += length == 0 ? rest.substr(0, 1) : kHiddenMark;
    at += std::max<size_t>(length, 1);
  }
  return out;
}

std::string SecretFilter::text(std::string_view text) const {
  std::string out(text);
  cut_private_keys(out);
  out = mask_tokens(without_known_values(out));
  cut_urls(out);
  cut_marked_tokens(out);
  cut_logins(out);
  cut_by_names(out, names_);
  return out;
}

void SecretFilter::clean(Json& value) const {
  if (value.is_string()) value = text(value.get_ref<const std::string&>());
  if (!value.is_structured()) return;
  for (Json& item : value) clean(item);
}

}  // namespace clusterctl::cli
