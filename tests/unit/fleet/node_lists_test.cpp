// Messages name any number of nodes in a few words.

#include <gtest/gtest.h>

#include "base/name_lists.h"
#include "fleet/problems.h"

namespace clusterctl::fleet {
namespace {

std::vector<std::string> numbered_workers(int count, int step = 1) {
  std::vector<std::string> out;
  for (int i = count; i > 0; i -= step) out.push_back("w" + std::to_string(i));
  return out;
}

Error refusal_of(const std::vector<std::string>& names, const std::string& verb) {
  Problems problems;
  for (const std::string& name : names) {
    const std::string command = "`clusterctl node " + verb + " ";
    problems.add(Code::kRefused, {"some", name + " is late", command + name + "`", name});
  }
  return problems.refuse("nothing is done").error();
}

TEST(NodeLists, FewNamesAreSpelledOutAndManyAreRanges) {
  EXPECT_EQ(brief_names({"w10", "w2"}), "w2, w10");
  EXPECT_EQ(name_arguments({"w10", "w2"}), "w2 w10");
  EXPECT_EQ(brief_names(numbered_workers(1000)), "w[1-1000]");
  EXPECT_EQ(name_arguments({"db", "w3", "w2", "w1"}), "db 'w[1-3]'");
}

TEST(NodeLists, NamesWithoutARunAreCounted) {
  const std::string text = brief_names(numbered_workers(2000, 2));
  EXPECT_TRUE(text.starts_with("w[2,4,6,") && text.ends_with(" more")) << text;
  EXPECT_LE(text.size(), 100U);
  EXPECT_EQ(std::ranges::count(text, ',') + 1 + std::stoi(text.substr(text.find("and ") + 4)),
            1000);
}

TEST(NodeLists, OneRefusalAndOneCommandServeAllNodes) {
  const Error error = refusal_of(numbered_workers(1000), "accept");
  EXPECT_EQ(error.message, "w1000 is late (the same for w[1-999]); nothing is done");
  EXPECT_EQ(error.hint, "`clusterctl node accept 'w[1-1000]'`");
  EXPECT_EQ(error.problems.size(), 1000U);
}

TEST(NodeLists, ACommandThatDeletesDataIsNotWidened) {
  EXPECT_EQ(refusal_of({"w1", "w2"}, "decommission").hint, "`clusterctl node decommission w1`");
}

TEST(NodeLists, TheFirstCauseLeadsAndOthersAreCounted) {
  Problems problems;
  problems.add(Code::kRefused, {"a", "w1 is late", "", "w1"});
  problems.add(Code::kRefused, {"b", "w2 is full", "", "w2"});
  EXPECT_EQ(problems.refuse("nothing is done").error().message,
            "w1 is late; nothing is done (2 problems in all)");
}

}  // namespace
}  // namespace clusterctl::fleet
