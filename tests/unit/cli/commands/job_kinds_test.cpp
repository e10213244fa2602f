// Checks that the command line and the daemon list the same job kinds.
#include <gtest/gtest.h>

#include <set>

#include "cli/commands/job/command.h"
#include "cli/commands/job/kinds.h"
#include "plan/kinds.h"

namespace clusterctl::cli {
namespace {

// "node check" -> the command, of every noun.
std::map<std::string, const Command*> commands(const Tree& tree) {
  std::map<std::string, const Command*> out;
  for (const Noun& noun : tree.nouns) {
    for (const CommandPtr& command : noun.commands)
      out[noun.name + " " + command->name] = command.get();
  }
  return out;
}

std::string command_path(const JobKind& kind) {
  return std::string(kind.noun) + " " + kind.command_name();
}

TEST(JobKinds, EveryKindHasItsCommand) {
  const auto& known = plan::kind_names();
  const std::set<std::string> of_daemon(known.begin(), known.end());
  const auto& names = job_kind_names();
  EXPECT_EQ(std::set<std::string>(names.begin(), names.end()), of_daemon);
  const Tree tree = make_tree();
  const auto there = commands(tree);
  for (const JobKind& kind : job_kinds()) EXPECT_TRUE(there.count(command_path(kind))) << kind.name;
}

TEST(JobKinds, EveryCommandThatStartsAJobIsInTheTable) {
  std::set<std::string> of_table;
  for (const JobKind& kind : job_kinds()) of_table.emplace(command_path(kind));
  int found = 0;
  const Tree tree = make_tree();
  for (const auto& [name, command] : commands(tree)) {
    if (!dynamic_cast<const JobCommand*>(command)) continue;
    ++found;
    EXPECT_TRUE(of_table.count(name)) << name;
  }
  EXPECT_GE(found, 13);
}

}  // namespace
}  // namespace clusterctl::cli
