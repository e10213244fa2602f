// records.json has a record of each kind with all of its fields. These tests damage each field.
#include "controller/state/records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <format>

#include "base/files.h"
#include "base/json_fields.h"
#include "fakes/memory_store.h"
#include "job/job_json.h"
#include "job/record_pieces.h"

namespace clusterctl::controller {
namespace {

using ExampleRecords = std::map<std::string, Json>;  // by key

// A place is a key and a JSON pointer. Users and roles decide what lies at or below these.
const std::vector<std::string> kFreeFormPlaces{"backups/b1/members/",
                                               "backups/b1/services/swarm/member_id",
                                               "globals/vars/",
                                               "jobs/j1/changes/n1/4/",
                                               "jobs/j1/request/vars/",
                                               "jobs/j1/stages/0/def/vars/own/",
                                               "jobs/j1/stages/0/reports/",
                                               "nodes/n1/spec/vars/",
                                               "patch_policy/work/",
                                               "plans/p1/wanted/globals/",
                                               "plans/p1/wanted/options/",
                                               "plans/p1/000001/nodes/0/1/",
                                               "secrets/globals.pw@2/value"};

// These are strings in memory, so an unknown word would be kept. It must be reported instead.
const std::set<std::string> kPlacesOfWords{"cluster/accept_policy",
                                           "cluster/drift_policy",
                                           "cluster/max_unavailable",
                                           "jobs/j1/kind",
                                           "jobs/j1/ledger/0/1",
                                           "jobs/j1/ledger/0/2",
                                           "jobs/j1/parts/n1",
                                           "jobs/j1/request/kind",
                                           "jobs/j1/request/level",
                                           "jobs/j1/stages/0/def/vars/level",
                                           "machines/dom1/machines/0/power",
                                           "nodes/n1/status/maintenance/kind",
                                           "tokens/a1/scope/selector"};

// These fields are always written, but an earlier release lacked them. So they have a default.
const std::set<std::string> kPlacesAddedLater{"backup_policy/controller",
                                              "backup_policy/copy",
                                              "backup_policy/keep_copies",
                                              "backup_policy/to",
                                              "backups/b1/services/swarm/node",
                                              "backups/b1/services/swarm/version",
                                              "cluster/term_holder",
                                              "globals/revision",
                                              "jobs/j1/control/continuation/resumed_at",
                                              "jobs/j1/nodes/0/comparison/inactive",
                                              "jobs/j1/nodes/0/comparison/variables",
                                              "tokens/a1/limited_by"};

ExampleRecords example_records() {
  const auto text = read_file(SOURCE_DIR "/tests/unit/controller/state/records.json");
  return parse_json(text.value(), "records.json").value().get<ExampleRecords>();
}

Result<Stored> load_examples(const ExampleRecords& records) {
  std::vector<store::Record> list;
  for (const auto& [key, value] : records) list.push_back({key, dump_json(value), 1});
  return read_records(list, {});
}

// Returns the lines that an operator would read.
std::string reported_lines(const Result<Stored>& stored) {
  if (!stored) return stored.error().line();
  std::string out;
  for (const Error& fault : stored->left_out) out += fault.line();
  return out;
}

Change change_of_everything(const Stored& stored) {
  const State& state = stored.state;
  const fleet::Snapshot& fleet = *state.fleet;
  Change out;
  for (const auto& [id, node] : fleet.nodes) out.nodes[id] = node;
  for (const auto& [id, job] : state.jobs) out.jobs[id] = *job;
  for (const auto& [id, plan] : state.plans) out.plans[id] = *plan;
  for (const auto& [name, value] : state.secrets) out.secrets[name].emplace(value);
  for (const auto& [name, machines] : fleet.bmcs->machines) out.machines[name] = *machines;
  out.tombstones.insert(fleet.tombstones.begin(), fleet.tombstones.end());
  out.tokens.insert(state.tokens.begin(), state.tokens.end());
  out.join_tokens.insert(state.join_tokens.begin(), state.join_tokens.end());
  out.removed_machines.insert(state.removed_machines.begin(), state.removed_machines.end());
  out.backups.insert(fleet.backups->all.begin(), fleet.backups->all.end());
  out.bmcs.insert(fleet.bmcs->all.begin(), fleet.bmcs->all.end());
  out.keys = stored.keys;
  out.globals.emplace(fleet.globals);
  out.cluster = fleet.cluster;
  out.health = *state.health;
  out.backup_policy = fleet.backups->policy;
  out.volume_catalog = fleet.backups->volumes;
  out.patch_policy = fleet.patch_policy;
  return out;
}

// Returns the text of each record as the controller would store it again.
std::map<std::string, std::string> written_again(const Stored& stored) {
  const auto empty = store::make_memory_store();
  const Journal journal(*empty);
  Batch batch(journal);
  State before;
  before.globals_revision = stored.state.globals_revision - 1;
  put_records(before, change_of_everything(stored), batch);
  for (const Event& e : stored.events)
    batch.put(std::format("events/{:020}", e.seq), encode_record(e));
  for (const auto& [node, entries] : stored.state.history) {
    for (const HistoryEntry& e : entries) batch.put(history_key(node, e.number), encode_record(e));
  }
  for (const auto& [number, revision] : stored.state.revisions)
    batch.put(revision_key(number), encode_record(*revision));
  std::map<std::string, std::string> out;
  for (const store::Operation& op : batch.operations()) out[op.key] = op.value.value();
  return out;
}

void add_pointers(const Json& value, const std::string& pointer, std::vector<std::string>& out) {
  out.push_back(pointer);
  if (!value.is_structured()) return;
  for (const auto& [name, inner] : value.items()) add_pointers(inner, pointer + "/" + name, out);
}

// One value in one record, with only those records that are needed to load it.
struct StoredPlace {
  std::string key, pointer;
  const ExampleRecords& records;

  std::string name() const { return key + pointer; }
  const Json& value() const { return records.at(key).at(Json::json_pointer(pointer)); }
  ExampleRecords with(const Json& other) const {
    ExampleRecords out = records;
    out[key][Json::json_pointer(pointer)] = other;
    return out;
  }
  ExampleRecords without() const {
    ExampleRecords out = records;
    const Json::json_pointer at(pointer);
    out[key][at.parent_pointer()].erase(at.back());
    return out;
  }
  // A map that loses its only entry may be left out as a whole, so such an entry does not count.
  bool is_one_of_several_fields() const {
    if (pointer.empty()) return false;
    const Json& parent = records.at(key).at(Json::json_pointer(pointer).parent_pointer());
    return parent.is_object() && parent.size() > 1;
  }
};

void for_each_place(const ExampleRecords& all,
                    const std::function<void(const StoredPlace&)>& test) {
  for (const auto& [key, record] : all) {
    const std::string head = key.substr(0, key.find('/', key.find('/') + 1));
    ExampleRecords related;
    for (const auto& [other, value] : all) {
      if (other == head || other.starts_with(head + "/")) related[other] = value;
    }
    std::vector<std::string> pointers;
    add_pointers(record, "", pointers);
    for (const std::string& pointer : pointers) {
      const StoredPlace place{key, pointer, related};
      const auto covers = [&](const std::string& free) { return place.name().starts_with(free); };
      if (std::ranges::none_of(kFreeFormPlaces, covers)) test(place);
    }
  }
}

void expect_wrong_type_reported(const StoredPlace& place) {
  const std::string told = reported_lines(load_examples(place.with(7.5)));
  EXPECT_THAT(told, testing::StartsWith("the record " + place.key + " is damaged: "))
      << place.name();
  const std::string field = place.pointer.substr(place.pointer.rfind('/') + 1);
  if (!place.pointer.starts_with("/request/nodes/")) {
    EXPECT_THAT(told, testing::HasSubstr(field)) << place.name();
  }
}

void expect_reported_or_kept(const StoredPlace& place, const ExampleRecords& records) {
  const auto stored = load_examples(records);
  if (reported_lines(stored).starts_with("the record " + place.key + " is damaged: ")) return;
  ASSERT_TRUE(stored) << place.name() << ": " << stored.error().line();
  EXPECT_EQ(written_again(*stored)[place.key], dump_json(records.at(place.key))) << place.name();
}

TEST(StoredRecords, AreWrittenAgainByteForByte) {
  const ExampleRecords records = example_records();
  const auto stored = load_examples(records);
  ASSERT_EQ(reported_lines(stored), "");
  auto written = written_again(*stored);
  EXPECT_EQ(written.size(), records.size());
  for (const auto& [key, value] : records) EXPECT_EQ(written[key], dump_json(value)) << key;
}

TEST(StoredRecords, AValueOfTheWrongTypeIsReportedWithItsKeyAndField) {
  for_each_place(example_records(), expect_wrong_type_reported);
}

TEST(StoredRecords, AnUnknownWordIsReportedAndOtherTextIsKept) {
  size_t words = 0;
  for_each_place(example_records(), [&](const StoredPlace& place) {
    if (!place.value().is_string()) return;
    if (!kPlacesOfWords.contains(place.name()))
      return expect_reported_or_kept(place, place.with("odd word"));
    ++words;
    EXPECT_NE(reported_lines(load_examples(place.with("odd word"))), "") << place.name();
  });
  EXPECT_EQ(words, kPlacesOfWords.size());
}

TEST(StoredRecords, NullIsReportedUnlessTheFieldCanBeUnset) {
  for_each_place(example_records(), [](const StoredPlace& place) {
    // These two are left out when they are unset.
    if (place.name() == "jobs/j1/changes/n1/5" || place.name() == "plans/p1/wanted") return;
    expect_reported_or_kept(place, place.with(nullptr));
  });
}

TEST(StoredRecords, AMissingFieldIsReportedUnlessItIsLeftOutWhenEmptyOrWasAddedLater) {
  size_t later = 0;
  for_each_place(example_records(), [&](const StoredPlace& place) {
    if (!place.is_one_of_several_fields() || place.pointer == "/v") return;
    if (!kPlacesAddedLater.contains(place.name()))
      return expect_reported_or_kept(place, place.without());
    ++later;
    EXPECT_EQ(reported_lines(load_examples(place.without())), "") << place.name();
  });
  EXPECT_EQ(later, kPlacesAddedLater.size());
}

TEST(StoredRecords, ADamagedPieceOfAJobIsReportedWithItsOwnKey) {
  const job::Job job = job::from_record(example_records().at("jobs/j1")).value();
  const job::Pieces pieces = job::to_pieces(job, nullptr);
  ExampleRecords records{{"jobs/j1", pieces.head}};
  for (const auto& [name, piece] : pieces.changed) records["jobs/j1/" + name] = piece.value();
  EXPECT_EQ(job::to_record(*load_examples(records).value().state.jobs.at("j1")),
            job::to_record(job));
  // Below this depth the pieces are read like a whole job.
  for_each_place(records, [](const StoredPlace& place) {
    if (std::ranges::count(place.pointer, '/') <= 2) expect_wrong_type_reported(place);
  });
}

TEST(StoredRecords, AnUnknownFieldIsIgnored) {
  ExampleRecords records = example_records();
  records["cluster"]["later_field"] = 7;
  EXPECT_EQ(reported_lines(load_examples(records)), "");
}

TEST(StoredRecords, ADamagedLogEntryIsLeftOutAndTheRestIsLoaded) {
  ExampleRecords records = example_records();
  records["events/00000000000000000007"]["time"] = "noon";
  records["history/n1/0000000001"]["by"] = 0;
  records["health"]["incidents"][0]["told"] = "loudly";
  const auto stored = load_examples(records);
  ASSERT_TRUE(stored) << stored.error().line();
  EXPECT_EQ(stored->left_out.size(), 3U);
  EXPECT_TRUE(stored->events.empty());
  EXPECT_TRUE(stored->state.health->incidents.empty());
  EXPECT_EQ(stored->state.health->mutes.size(), 1U);
}

TEST(StoredRecords, AReportNeverQuotesASecret) {
  for (const char* text :
       {R"({"v":1,"value":"Hush!)", R"({"v":"Hush!"})", R"({"value":["Hush!"]})"}) {
    const std::string told = reported_lines(read_records({{"secrets/bmc.dom1", text, 1}}, {}));
    EXPECT_THAT(told, testing::StartsWith("the record secrets/bmc.dom1 is damaged: "));
    EXPECT_THAT(told, testing::Not(testing::HasSubstr("Hush")));
  }
}

TEST(StoredRecords, ADamagedLargeChangeOrLargeValueIsReported) {
  const std::string chunk = R"({"v":1,"changes":[["a",null]]})";
  const std::vector<std::map<std::string, std::string>> stores{
      {{"commit/000000", chunk}, {"commit/ready", R"({"v":1})"}},
      {{"commit/000000", chunk}, {"commit/ready", R"({"v":1,"chunks":2})"}},
      {{"commit/000000", R"({"changes":[[7,null]]})"}, {"commit/ready", R"({"chunks":1})"}},
      {{"health", R"({"parts":["ab"],"v":1})"}}};
  for (const auto& records : stores) {
    const auto kept = store::make_memory_store();
    for (const auto& [key, value] : records) ASSERT_TRUE(kept->commit({{key, value, {}}}));
    const auto opened = Journal(*kept).open();
    ASSERT_FALSE(opened) << records.rbegin()->second;
    EXPECT_EQ(opened.error().reason, "damaged");
  }
}

}  // namespace
}  // namespace clusterctl::controller
