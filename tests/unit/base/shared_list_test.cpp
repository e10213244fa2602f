#include "base/shared_list.h"

#include <gmock/gmock.h>

#include <numeric>
#include <random>

#include "base/shared_value.h"

namespace clusterctl {
namespace {

std::vector<int> numbers_in(const SharedList<int>& list) {
  return {list.begin(), list.end()};
}

SharedList<int> list_up_to(size_t size) {
  std::vector<int> numbers(size);
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

TEST(SharedList, WritingToAnOpenEntryLeavesEarlierCopiesAsTheyWere) {
  SharedList<int> list = list_up_to(200);
  int& open = list.edit(70);
  list.insert(3, -1);
  const SharedList<int> copy = list;
  open = 1000;
  EXPECT_EQ(list.at(71), 1000);
  EXPECT_EQ(copy.at(71), 70);
  EXPECT_THAT(list.unshared_with(copy), testing::ElementsAre(71));
  list.close();
  EXPECT_THAT(SharedList<int>(list).unshared_with(list), testing::IsEmpty());
}

TEST(SharedList, RandomChangesGiveWhatAVectorGivesAndAreAllReported) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  SharedList<int> list = list_up_to(150);
  std::vector<int> model = numbers_in(list);
  for (int round = 1000; round < 1500; ++round) {
    const SharedList<int> before = list;
    const std::vector<int> model_before = model;
    const size_t at = random() % model.size();
    if (round % 50 == 0) {
      EXPECT_EQ(list.cut(at + 1).size(), model.size() - at - 1);
      model.resize(at + 1);
    } else if (round % 3 == 0) {
      list.edit(at) = model[at] = round;
    } else {
      list.insert(at, round);
      model.insert(model.begin() + static_cast<std::ptrdiff_t>(at), round);
    }
    if (round % 7 == 0) list.close();
    ASSERT_EQ(numbers_in(list), model);
    ASSERT_EQ(numbers_in(before), model_before);
    std::vector<int> patched = model_before;
    patched.resize(model.size());
    for (const size_t index : list.unshared_with(before)) patched[index] = model[index];
    ASSERT_EQ(patched, model);
  }
}

TEST(SharedValue, ACopySharesTheContentUntilItChanges) {
  const SharedValue<std::vector<int>> first{1, 2};
  SharedValue<std::vector<int>> second = first;
  EXPECT_EQ(&second.get(), &first.get());
  second[0] = 3;
  EXPECT_THAT(first, testing::ElementsAre(1, 2));
  EXPECT_THAT(second, testing::ElementsAre(3, 2));
}

}  // namespace
}  // namespace clusterctl
