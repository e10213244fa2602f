#include "cli/text.h"

#include <utf8proc.h>

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/time.h"

namespace clusterctl::cli {
namespace {

constexpr char32_t kReplacement = 0xfffd;

// Consumes one UTF-8 character, or a stray byte, for which it returns U+FFFD.
char32_t take(std::string_view& rest) {
  utf8proc_int32_t character = 0;
  const auto length = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(rest.data()),
                                       std::ssize(rest), &character);
  rest.remove_prefix(length > 0 ? static_cast<size_t>(length) : 1);
  return length > 0 ? static_cast<char32_t>(character) : kReplacement;
}

int width_of(char32_t c) {
  return c < 0x80 ? 1 : utf8proc_charwidth(static_cast<utf8proc_int32_t>(c));
}

// Bidirectional overrides could make a line read differently from what it says.
bool harmful(char32_t c) {
  return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x202a && c <= 0x202e) ||
         (c >= 0x2066 && c <= 0x2069) || c == 0x2028 || c == 0x2029 || c == 0x200e || c == 0x200f ||
         c == 0x61c;
}

std::string sanitize(std::string_view text, bool keep_lines) {
  std::string out;
  while (!text.empty()) {
    const std::string_view before = text;
    const char32_t c = take(text);
    if (keep_lines && (c == '\n' || c == '\t')) {
      out += static_cast<char>(c);
    } else if (harmful(c)) {
      out += ' ';
    } else if (c == kReplacement) {
      out += "\ufffd";
    } else {
      out += before.substr(0, before.size() - text.size());
    }
  }
  return out;
}

// Consumes and returns the escape sequence that begins the text, if there is one.
std::string_view take_escape(std::string_view& rest) {
  if (!rest.starts_with("\x1b[")) return {};
  const size_t last = std::min(rest.find_first_not_of("0123456789;?", 2), rest.size() - 1);
  const std::string_view sequence = rest.substr(0, last + 1);
  rest.remove_prefix(sequence.size());
  return sequence;
}

}  // namespace

int display_width(std::string_view text) {
  int width = 0;
  while (!text.empty()) {
    if (take_escape(text).empty()) width += width_of(take(text));
  }
  return width;
}

std::string fit(std::string_view text, int width) {
  if (display_width(text) <= width) return std::string(text);
  std::string out;
  int used = 0;
  while (!text.empty()) {
    const std::string_view before = text;
    if (take_escape(text).empty()) used += width_of(take(text));
    if (used > width - 1) break;
    out += before.substr(0, before.size() - text.size());
  }
  if (width <= 0) return "";
  return out + (!out.contains('\x1b') ? "…" : "…\x1b[0m");
}

std::string clean(std::string_view text) {
  return sanitize(text, false);
}
std::string clean_lines(std::string_view text) {
  return sanitize(text, true);
}

const Json& field(const Json& object, std::string_view key) {
  static const Json nothing;
  if (!object.is_object()) return nothing;
  const auto it = object.find(key);
  return it == object.end() ? nothing : *it;
}

std::string text(const Json& value) {
  if (value.is_string()) return clean(value.get_ref<const std::string&>());
  if (value.is_null() || value.is_structured()) return "";
  return dump_json(value);
}

std::string text(const Json& object, std::string_view key) {
  return text(field(object, key));
}

int64_t number(const Json& value) {
  return value.is_number_integer() ? value.get<int64_t>() : 0;
}

std::vector<std::string> texts(const Json& list) {
  std::vector<std::string> out;
  if (list.is_array()) {
    for (const Json& item : list) out.push_back(text(item));
  }
  return out;
}

std::string short_time(const Json& value) {
  const auto t = parse_time(text(value));
  if (!t) return text(value);
  std::string out = format_time(*t).substr(0, 19);
  out[10] = ' ';
  return out;
}

std::string duration(const Json& from, const Json& to) {
  const auto a = parse_time(text(from));
  const auto b = parse_time(text(to));
  return a && b && *b >= *a ? format_duration(*b - *a) : "";
}

std::string ago(const Json& time, Time now) {
  constexpr std::chrono::hours kDay{24};
  const auto then = parse_time(text(time));
  if (!then) return "";
  const auto age = now - *then;
  return (age < 2 * kDay ? format_duration(age) : std::format("{}d", age / kDay)) + " ago";
}

std::string count(size_t n, std::string_view noun) {
  return std::format("{} {}{}", n, noun, n == 1 ? "" : "s");
}

}  // namespace clusterctl::cli
