// Values beyond the limit of the store: cut into parts, and whole again when they are read.
#include "controller/state/large_value.h"

#include <gtest/gtest.h>

#include <format>
#include <set>

#include "controller/state/journal.h"
#include "fakes/memory_store.h"
#include "fakes/mortal_store.h"
#include "store/store.h"

namespace clusterctl::controller {
namespace {

// Like the record of a job: thousands of similar entries.
Json large_record(int entries, const std::string& first = "pending") {
  Json nodes = Json::array();
  for (int i = 0; i < entries; ++i)
    nodes.push_back({{"name", std::format("n{}", i)},
                     {"state", i == 0 ? first : "pending"},
                     {"text", "\"quoted\" \\ \n ä €"}});
  return {{"v", 1}, {"nodes", std::move(nodes)}};
}

std::string text_at(const std::vector<store::Record>& records, const std::string& key) {
  for (const store::Record& r : records) {
    if (r.key == key) return r.value;
  }
  return "none";
}

class LargeValue : public testing::Test {
 protected:
  LargeValue() : store_(store::make_memory_store()), journal_(*store_) {
    EXPECT_TRUE(journal_.open());
  }
  // How many operations it took.
  size_t put(const Json& value) {
    Batch batch(journal_);
    batch.put("jobs/a", value);
    const auto done = journal_.commit(batch.operations());
    EXPECT_TRUE(done) << done.error().line();
    return batch.operations().size();
  }
  std::string reread() {
    Journal next(*store_);
    const auto all = next.open();
    EXPECT_TRUE(all) << all.error().line();
    const auto some = next.load("jobs/");
    EXPECT_TRUE(some) << some.error().line();
    if (!all || !some) return "";
    EXPECT_EQ(text_at(*all, "jobs/a"), text_at(*some, "jobs/a"));
    EXPECT_EQ(all->size(), some->size()) << "parts are no records of their own";
    return text_at(*all, "jobs/a");
  }

  std::unique_ptr<store::Store> store_;
  Journal journal_;
};

TEST_F(LargeValue, IsReadAsItWasWritten) {
  for (const int entries : {10, 3000, 60000, 20}) {
    put(large_record(entries));
    EXPECT_EQ(reread(), dump_json(large_record(entries))) << entries;
  }
  EXPECT_TRUE(store_->load(kPartPrefix)->empty()) << "the last one is small again";
}

TEST_F(LargeValue, AChangeInOnePlaceWritesLittle) {
  EXPECT_GT(put(large_record(60000)), 30U);
  EXPECT_LE(put(large_record(60000, "a longer word than before")), 6U);
  EXPECT_EQ(reread(), dump_json(large_record(60000, "a longer word than before")));
  EXPECT_EQ(put(large_record(60000, "a longer word than before")), 1U);
}

TEST_F(LargeValue, GoesWithAllItsParts) {
  put(large_record(3000));
  Batch batch(journal_);
  batch.remove("jobs/a");
  ASSERT_TRUE(journal_.commit(batch.operations()));
  EXPECT_TRUE(store_->load("")->empty());
}

// As the record of a plan and those below it.
TEST_F(LargeValue, KeysBelowEachOtherHaveTheirOwnParts) {
  for (const char* state : {"pending", "done"}) {
    Batch batch(journal_);
    batch.put("jobs/a", large_record(3000, state));
    batch.put("jobs/a/1", large_record(4000));
    const auto done = journal_.commit(batch.operations());
    ASSERT_TRUE(done) << done.error().line();
    Journal next(*store_);
    const auto all = next.open();
    ASSERT_TRUE(all) << all.error().line();
    EXPECT_EQ(text_at(*all, "jobs/a"), dump_json(large_record(3000, state)));
    EXPECT_EQ(text_at(*all, "jobs/a/1"), dump_json(large_record(4000)));
  }
  Batch batch(journal_);
  batch.remove("jobs/a");
  batch.remove_below("jobs/a/");
  const auto gone = journal_.commit(batch.operations());
  ASSERT_TRUE(gone) << gone.error().line();
  EXPECT_TRUE(store_->load("")->empty());
}

// The daemon is killed between any two writes: the next one finds the old value or the new one.
TEST(LargeValueCrash, LeavesOneOrTheOtherWhole) {
  const std::string before = dump_json(large_record(9000, "before"));
  const std::string after = dump_json(large_record(20000, "after"));
  std::set<std::string> seen;
  bool survived = false;
  for (int writes = 0; !survived; ++writes) {
    ASSERT_LT(writes, 100);
    fakes::MortalStore mortal(store::make_memory_store());
    Journal journal(mortal);
    ASSERT_TRUE(journal.open());
    for (const int entries : {9000, 20000}) {
      if (entries == 20000) mortal.die_after(writes);
      Batch batch(journal);
      batch.put("jobs/a", large_record(entries, entries == 9000 ? "before" : "after"));
      const auto done = journal.commit(batch.operations());
      EXPECT_TRUE(done || mortal.dead()) << done.error().line();
    }
    survived = !mortal.dead();
    mortal.mend();
    Journal next(mortal);
    const auto all = next.open();
    ASSERT_TRUE(all) << writes << ": " << all.error().line();
    ASSERT_EQ(all->size(), 1U) << writes;
    const std::string& text = all->front().value;
    EXPECT_TRUE(text == before || text == after) << writes;
    seen.insert(text);
  }
  EXPECT_EQ(seen.size(), 2U);
}

TEST_F(LargeValue, AMissingPartIsDamage) {
  put(large_record(3000));
  const std::string key = store_->load(kPartPrefix)->front().key;
  ASSERT_TRUE(store_->commit({{key, std::nullopt, std::nullopt}}));
  Journal next(*store_);
  const auto all = next.open();
  ASSERT_FALSE(all);
  EXPECT_EQ(all.error().reason, "damaged");
}

// The same byte again and again has no place to cut at, and escaping doubles it.
TEST_F(LargeValue, OddTextsFitAsWell) {
  for (const std::string& text : {std::string(3 << 20, '"'), std::string(1 << 20, 'x')}) {
    put({{"v", 1}, {"text", text}});
    EXPECT_EQ(reread(), dump_json({{"v", 1}, {"text", text}}));
  }
  std::string euros;
  for (int i = 0; i < 100000; ++i) euros += "€";
  put({{"v", 1}, {"text", euros}});
  EXPECT_EQ(reread(), dump_json({{"v", 1}, {"text", euros}}));
}

}  // namespace
}  // namespace clusterctl::controller
