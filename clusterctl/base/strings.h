// Small string helpers. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace clusterctl {

std::string join(const std::vector<std::string>& parts, std::string_view separator);
// Splits at every separator; empty pieces are kept unless `skip_empty`.
std::vector<std::string> split(std::string_view text, char separator, bool skip_empty = false);
// Replaces each {name} that has a value. Braces within the values stay as they are.
std::string fill_in(std::string_view pattern,
                    const std::map<std::string_view, std::string_view>& values);
std::string trim(std::string_view text);
std::string lower(std::string_view text);
bool contains(const std::vector<std::string>& list, std::string_view text);
// Replaces control characters and line breaks, including Unicode ones, with spaces. Use it to quote
// untrusted text in a one-line message. Bytes that are not UTF-8 become U+FFFD.
std::string one_line(std::string_view text);
// Returns the candidate with the smallest edit distance, or "" if none is close enough.
std::string nearest(std::string_view word, const std::vector<std::string>& candidates);
bool valid_utf8(std::string_view text);
// Cuts to at most `max` bytes without breaking a UTF-8 character.
std::string truncate_utf8(std::string_view text, size_t max);

}  // namespace clusterctl
