#include "base/strings.h"

#include <utf8proc.h>

#include <algorithm>
#include <format>

#include "base/controls.h"
#include "base/edit_distance.h"

namespace clusterctl {

std::string join(const std::vector<std::string>& parts, std::string_view separator) {
  std::string out;
  for (const std::string& part : parts) {
    if (!out.empty() || &part != parts.data()) out += separator;
    out += part;
  }
  return out;
}

std::vector<std::string> split(std::string_view text, char separator, bool skip_empty) {
  std::vector<std::string> out;
  for (size_t start = 0; start <= text.size();) {
    const size_t end = std::min(text.find(separator, start), text.size());
    if (end > start || !skip_empty) out.emplace_back(text.substr(start, end - start));
    start = end + 1;
  }
  return out;
}

std::string fill_in(std::string_view pattern,
                    const std::map<std::string_view, std::string_view>& values) {
  std::string out;
  for (size_t close = 0; (close = pattern.find('}')) != pattern.npos;
       pattern.remove_prefix(close + 1)) {
    const size_t open = pattern.rfind('{', close);
    const auto value = open == pattern.npos
                           ? values.end()
                           : values.find(pattern.substr(open + 1, close - open - 1));
    if (value == values.end())
      out.append(pattern, 0, close + 1);
    else
      out.append(pattern, 0, open).append(value->second);
  }
  return out.append(pattern);
}

std::string trim(std::string_view text) {
  const size_t first = text.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return "";
  return std::string(text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1));
}

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
  constexpr size_t kLongest = 64;  // longer words are not typos and are costly to compare
  std::string best;
  if (word.size() > kLongest) return best;
  size_t best_distance = (word.size() < 4 ? 1 : std::max<size_t>(2, word.size() / 3)) + 1;
  for (const std::string& candidate : candidates) {
    const size_t distance = edit_distance(word, candidate);
    if (distance < best_distance) {
      best_distance = distance;
      best = candidate;
    }
  }
  return best;
}

namespace {

// Length of the valid UTF-8 character at the start of `s`, 0 if there is none.
size_t utf8_length(std::string_view s) {
  if (static_cast<unsigned char>(s[0]) < 0x80) return 1;
  utf8proc_int32_t character = 0;
  const auto length = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(s.data()),
                                       std::ssize(s), &character);
  return length > 0 ? static_cast<size_t>(length) : 0;
}

}  // namespace

// A byte that is no UTF-8 becomes U+FFFD. A log would keep it, and some terminals would obey it.
std::string one_line(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const size_t length = utf8_length(text);
    if (length == 0) {
      out += "\ufffd";
    } else if (control_length(text) > 0) {
      out += ' ';
    } else {
      out += text.substr(0, length);
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return out;
}

bool contains(const std::vector<std::string>& list, std::string_view text) {
  return std::ranges::contains(list, text);
}

bool valid_utf8(std::string_view text) {
  while (!text.empty()) {
    const size_t n = utf8_length(text);
    if (n == 0) return false;
    text.remove_prefix(n);
  }
  return true;
}

std::string truncate_utf8(std::string_view text, size_t max) {
  if (text.size() <= max) return std::string(text);
  while (max > 0 && (static_cast<unsigned char>(text[max]) & 0xc0) == 0x80) --max;
  return std::string(text.substr(0, max));
}

}  // namespace clusterctl

// precompiled.h leaves this out of all other units. libstdc++ does the same, but only for C++20.
#if _GLIBCXX_RELEASE == 16
namespace std::__format {  // NOLINT(bugprone-std-namespace-modification)
template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
}
#endif
