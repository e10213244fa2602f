// The plain names of host groups, capabilities and variables, such as "manager".
// People type and read the plain name, and records and JSON have the stored one. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterctl {

enum class NameOf { kHostGroup, kCapability, kVariable };

// These return any other name as it is.
std::string plain_name(NameOf what, std::string_view stored);
std::string stored_name(NameOf what, std::string_view plain);

// Returns the group of `known` that the name means. A group that is really called so comes first.
std::string host_group_among(std::string_view name, const std::vector<std::string>& known);
// Returns the names by which hints offer these host groups.
std::vector<std::string> plain_host_groups(const std::vector<std::string>& known);
std::vector<std::string> plain_capabilities(std::vector<std::string> stored);

// Tells whether the capability decides a node's role. The daemon's catalog has the last word.
bool places_a_node(std::string_view capability);

}  // namespace clusterctl
