#include "base/shared_map.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <thread>

#include "fakes/seed.h"

namespace clusterctl {
namespace {

SharedMap<int> map_of_numbers(int count) {
  SharedMap<int> map;
  for (int i = 0; i < count; ++i) map.put(std::to_string(i), i);
  return map;
}

TEST(SharedMap, EveryCopyBehavesLikeItsOwnStdMap) {
  std::mt19937 random(fakes::seed(7));
  std::vector<std::pair<SharedMap<int>, std::map<std::string, int>>> copies(4);
  for (int step = 0; step < 20000; ++step) {
    auto& [map, model] = copies[random() % copies.size()];
    const std::string key = std::to_string(random() % 900);
    ASSERT_EQ(map.count(key), model.count(key));
    if (step % 200 == 0) {
      ASSERT_TRUE(std::ranges::equal(map, model)) << step;
      ASSERT_EQ(map.size(), model.size());
      copies[random() % copies.size()] = {map, model};
    } else if (random() % 4 == 0) {
      map.erase(key);
      model.erase(key);
    } else if (random() % 2 == 0 && model.contains(key)) {
      ASSERT_EQ(++map.edit(key), ++model[key]);
    } else {
      map.put(key, model[key] = step);
    }
  }
  EXPECT_GT(copies[0].first.size(), 3 * SharedMap<int>::kChunkSize);
}

TEST(SharedMap, AChangeCopiesOnlyItsOwnValue) {
  const SharedMap<int> before = map_of_numbers(1000);
  SharedMap<int> after = before;
  int& edited = after.edit("500");
  edited = -1;
  EXPECT_EQ(before.at("500"), 500);
  EXPECT_EQ(&after.edit("500"), &edited);
  for (const auto& [key, value] : before) EXPECT_EQ(&value == &after.at(key), key != "500") << key;
}

TEST(SharedMap, ASharedValueOutlivesChanges) {
  SharedMap<int> map = map_of_numbers(300);
  const auto seven = map.share("7");
  map.edit("7") = 0;
  for (int i = 0; i < 300; ++i) map.erase(std::to_string(i));
  EXPECT_TRUE(map.empty() && map.begin() == map.end());
  EXPECT_EQ(*seven, 7);
  EXPECT_THROW(map.at("7"), std::out_of_range);
}

TEST(SharedMap, ThreadsReadTheirCopiesWhileTheOriginalChanges) {
  SharedMap<int> map = map_of_numbers(300);
  std::vector<std::jthread> readers;
  for (int round = 0; round < 50; ++round) {
    readers.emplace_back([copy = map, round] { EXPECT_EQ(copy.at("0"), round); });
    std::this_thread::yield();
    ++map.edit("0");
  }
}

}  // namespace
}  // namespace clusterctl
