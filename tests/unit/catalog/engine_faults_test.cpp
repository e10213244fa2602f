// Tests the reading of the table of faulty engines, and its ranges.
#include "catalog/engine_faults.h"

#include <gtest/gtest.h>

#include "base/strings.h"
#include "catalog/catalog.h"

namespace clusterctl::catalog {
namespace {

Result<Catalog> with_engine_fault(const std::string& row) {
  return Catalog::parse_text("host_groups: {g: {}}\nservices: {base: {on: all}}\n" +
                                 (row.empty() ? "" : "engine_faults: {odd: " + row + "}"),
                             "catalog.yml");
}

TEST(EngineFaults, EachVersionHasTheFaultsOfItsRanges) {
  const Catalog shipped = Catalog::read(SOURCE_DIR "/playbooks/catalog.yml").value();
  const std::map<std::string, std::string> expected{
      {"", ""},
      {"latest", ""},
      {"29", ""},
      {"25.0.12", ""},
      {"28.5.2+dfsg1", ""},
      {"29.5.0", "unknown_names"},
      {"29.8.0", ""},
      {"25.0.14", "cut_connections encrypted_overlays"},
      {"28.2.2", "encrypted_overlays"},
      {"29.1.3-0ubuntu3~24.04.2",
       "cut_connections encrypted_overlays garbled_snapshots unknown_names"},
      {"29.2", "garbled_snapshots unknown_names"},
      {"5:29.4.3-1", "garbled_snapshots unknown_names"},
      {"29.6", "rejected_tasks unknown_names"}};
  for (const auto& [version, codes] : expected) {
    std::vector<std::string> found;
    for (const EngineFault& fault : shipped.engine_faults()) {
      if (fault.affects(version) && !fault.mended.empty()) found.push_back(fault.code);
      EXPECT_FALSE(fault.affects(fault.mended)) << fault.code;
    }
    EXPECT_EQ(join(found, " "), codes) << version;
  }
}

TEST(EngineFaults, ARowChangesNoDigestAndABadRowIsNamed) {
  EXPECT_EQ(
      with_engine_fault(R"({versions: [["1.0.0", "1"]], effect: e, source: s})").value().version(),
      with_engine_fault("").value().version());
  for (const char* row :
       {"3", "{effect: e, source: s}", R"({versions: [["1.0.0", "1"]], effect: e})",
        R"({versions: [["2.0.0", "1"]], effect: e, source: s})",
        R"({versions: [["1.0.0", 1.1]], effect: e, source: s})",
        R"({versions: [["1.0.0", "1"]], effect: e, source: s, loses_data_from: 1})"}) {
    const auto read = with_engine_fault(row);
    ASSERT_FALSE(read) << row;
    EXPECT_NE(read.error().message.find("odd"), std::string::npos) << row;
  }
}

}  // namespace
}  // namespace clusterctl::catalog
