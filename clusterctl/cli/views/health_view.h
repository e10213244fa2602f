// Words the verdict and its rows in full for `health`, and the parts that `status` shares.
// The functions are pure and thread-safe.
#pragma once

#include <string>

#include "base/json.h"
#include "cli/wrap.h"

namespace clusterctl::cli {

// With `color`, returns the text in the colour of a verdict or severity.
std::string in_color_of(const std::string& level, const std::string& text, bool color);
// Returns "CRITICAL: " and so on.
std::string verdict_lead(const std::string& verdict, bool color);

// Says how old the oldest facts are.
std::string facts_age(const Json& health);
// Returns "until TIME by AUTHOR: REASON".
std::string mute_text(const Json& mute);

struct RemedyCost {
  std::string text;    // empty if the command has no side effect worth telling
  bool grave = false;  // It deletes data or stops a service of the whole cluster.
};
RemedyCost cost_of_remedy(const Json& remedy);
// Returns "fix:" only for a command that can end the problem as it stands.
std::string_view label_of_remedy(const Json& remedy);

// Sentences are wrapped at `width` unless it is 0. Each command stays on one line.
std::string health_text(const Json& health, int width, bool color);

// Returns the lines of a row's second choice, if it has one.
Lines second_choice(const std::string& lead, const Json& row, const Margins& margins);

}  // namespace clusterctl::cli
