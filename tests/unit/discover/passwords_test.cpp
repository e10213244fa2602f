#include "discover/passwords.h"

#include <gtest/gtest.h>

#include <atomic>

#include "discover/parallel.h"

namespace clusterctl::discover {
namespace {

// Logs in to 200 machines, of which `accepts` says which take a password. Returns the failed tries.
int failed_tries(Passwords& passwords, const std::function<bool(const std::string&)>& accepts) {
  std::atomic<int> failures = 0;
  in_parallel(200, 8, [&](size_t) {
    PasswordUse use(&passwords);
    while (const auto password = use.answer("Password: ")) {
      if (accepts(*password)) return use.settle(Verdict::kAccepted);
      ++failures;
    }
  });
  return failures;
}

TEST(Passwords, AWrongOneIsTriedOnceAndMayBeTypedAgain) {
  const auto accepts = [](const std::string& password) { return password == "right"; };
  int asked = 0;
  Passwords corrected("", [&](const std::string&) { return ++asked == 1 ? "wrong" : "right"; });
  EXPECT_EQ(failed_tries(corrected, accepts), 1);
  EXPECT_EQ(asked, 2);
  Passwords stubborn("", [](const std::string&) { return "wrong"; });
  EXPECT_EQ(failed_tries(stubborn, accepts), 2);
  Passwords given("wrong", nullptr);
  EXPECT_EQ(failed_tries(given, accepts), 1);
}

TEST(Passwords, OneThatHasWorkedIsWithheldAfterAFewRefusals) {
  Passwords passwords("first only", nullptr);
  std::atomic<int> tries = 0;
  EXPECT_LE(failed_tries(passwords, [&](const std::string&) { return ++tries == 1; }), 2 + 8);
}

TEST(Passwords, AGivenPasswordIsNoPassphrase) {
  Passwords passwords("secret", nullptr);
  EXPECT_FALSE(passwords.take("Enter passphrase for key 'id': "));
}

}  // namespace
}  // namespace clusterctl::discover
