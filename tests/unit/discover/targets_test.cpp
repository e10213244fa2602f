#include "discover/targets.h"

#include <gmock/gmock.h>

#include "base/strings.h"

namespace clusterctl::discover {
namespace {

// Returns the targets as words, or the code of the error.
std::string targets_read(const std::string& text) {
  Targets targets;
  if (auto added = add_targets_in(targets, text); !added) return added.error().reason;
  std::vector<std::string> words;
  for (const Target& t : targets) words.push_back(login_text(t.user, t.host, t.port));
  return join(words, " ");
}

TEST(Targets, AreReadAsPeopleTypeThem) {
  for (const auto& [typed, meant] : std::vector<std::pair<std::string, std::string>>{
           {"10.0.0.11", "10.0.0.11"},
           {"10.0.0.11-13", "10.0.0.11 10.0.0.12 10.0.0.13"},
           {"10.0.0.11–12", "10.0.0.11 10.0.0.12"},
           {"10.0.0.255-10.0.1.0", "10.0.0.255 10.0.1.0"},
           {"10.0.0.[11-12, 14]", "10.0.0.11 10.0.0.12 10.0.0.14"},
           {"ops@node[1-2]:2222", "ops@node1:2222 ops@node2:2222"},
           {"10.0.0.5/30", "10.0.0.5 10.0.0.6"},
           {"10.0.0.4/31,10.0.0.9/32", "10.0.0.4 10.0.0.5 10.0.0.9"},
           {"10.0.0.0/30 ops@10.0.0.2 10.0.0.2", "10.0.0.1 ops@10.0.0.2"},
           {"FD00:0::11,[fd00::12]:2222", "fd00::11 [fd00::12]:2222"},
           {"fd00::9-a fd00::10/126", "fd00::9 fd00::a fd00::11 fd00::12 fd00::13"},
           {"ssh://ops@my_Alias, web-1.example.com.", "ops@my_Alias web-1.example.com"}})
    EXPECT_EQ(targets_read(typed), meant) << typed;
}

TEST(Targets, MistakesAreRefused) {
  for (const char* typed : {"10.0.0.300",
                            "10.0.0",
                            "10.0.0.011",
                            "10.0.0.13-11",
                            "10.0.0.1-300",
                            "10.0.0.1-",
                            "10.0.0.1-fd00::1",
                            "10.0.0.0/33",
                            "10.0.0.0/",
                            "n1:0",
                            "n1:ssh",
                            "-oProxyCommand=x",
                            "a;b",
                            "ops@",
                            "-l@n1",
                            "node[3-1]",
                            "[web]",
                            "224.0.0.1",
                            "0.0.0.0",
                            "10.0.0.[255-256]"})
    EXPECT_EQ(targets_read(typed), "bad_targets") << typed;
  EXPECT_THAT(parse_target("ops:secret@n1").error().message,
              testing::Not(testing::HasSubstr("secret")));
}

TEST(Targets, BracketsDoNotTurnAMistypedRangeIntoNames) {
  EXPECT_FALSE(parse_target("10.0.0.1-[a:c]"));
  EXPECT_TRUE(parse_target("node-[a:c]"));
}

TEST(Targets, AtMost1024AreTaken) {
  EXPECT_EQ(parse_target("10.0.0.0/22")->size(), 1022);
  EXPECT_EQ(parse_target("10.0.0.*")->size(), 254);
  for (const char* typed : {"10.0.0.0/21", "0.0.0.0/0", "fd00::/64", "n[1-1025]",
                            "10.0.0.1-10.9.0.1", "10.0.0.0/22,a,b,c"})
    EXPECT_EQ(targets_read(typed), "too_many_targets") << typed;
}

TEST(Targets, AddressesAreWrittenAsRanges) {
  EXPECT_THAT(
      address_ranges({"10.0.0.10", "n2", "10.0.0.9", "10.0.0.255", "10.0.1.0", "n1", "10.0.0.12",
                      "fd00::a", "fd00::9", "10.0.0.1:2222", "10.0.0.2:2222", "10.0.0.9"}),
      testing::ElementsAre("10.0.0.9-10", "10.0.0.12", "10.0.0.255-10.0.1.0", "fd00::9-a", "n[1-2]",
                           "10.0.0.1-2:2222"));
}

}  // namespace
}  // namespace clusterctl::discover
