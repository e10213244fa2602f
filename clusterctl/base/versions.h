// Parsing and comparison of dotted version numbers. Pure; any thread.
// Suffixes ("-ee", "+dfsg1") are ignored.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterctl {

// Returns 20, 10, 24 for "5:20.10.24+dfsg1", and nothing if the text does not begin with a number.
std::vector<int> version_numbers(std::string_view text);
// Returns "20.10.24" for "5:20.10.24+dfsg1".
std::string plain_version(std::string_view text);

// Compares only the components that both versions have: 20.9 is older than 20.10.24, but 20.10 is
// not. Returns false if either text is not a version.
bool is_older(std::string_view version, std::string_view other);

}  // namespace clusterctl
