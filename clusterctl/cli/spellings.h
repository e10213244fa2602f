// Rewrites the spellings that people try into those that a command declares, before parsing.
// So `help node`, `-y` and the option names of sibling commands work without a line in each help.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace clusterctl::cli {

struct Respelled {
  std::vector<std::string> args;
  bool wants_version = false;  // --version stood before any command
  // The first word that is no command, and the noun before it, if any.
  std::string unknown{}, noun{};
};

// An option that the command or `common_options` declares is never rewritten, nor is any value.
Respelled respell(const Tree& tree, const Options& common_options,
                  const std::vector<std::string>& args);

}  // namespace clusterctl::cli
