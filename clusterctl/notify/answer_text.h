// Quotes why a chat or webhook has refused a post. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace clusterctl::notify {

// Returns the reason in the answer's body as one short line of ASCII, or "" if it has none. It
// leaves out each word that repeats a part of the URL, which may be a token.
std::string reason_in_answer(std::string_view body, std::string_view url);

}  // namespace clusterctl::notify
