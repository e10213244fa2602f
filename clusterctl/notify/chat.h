// Writes a message in the form that a chat accepts. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

namespace clusterctl::notify {

std::vector<std::string> chat_formats();

// Returns a text that reads the same, but in which no chat finds a mention or a hidden link.
std::string without_mentions(std::string_view text);

// An empty `format` is chosen by the host of the URL.
Json chat_body(std::string_view format, std::string_view url, std::string_view text);

}  // namespace clusterctl::notify
