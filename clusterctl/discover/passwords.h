// Asks for each password or passphrase once, and keeps a wrong one from being tried everywhere.
// Until one machine has accepted a password, only one at a time gets it. All threads share one
// Passwords, and each connection has its own PasswordUse.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/annotations.h"

namespace clusterctl::discover {

enum class Verdict { kAccepted, kRefused, kUnknown };

// Returns true for the question with which ssh asks for the passphrase of a key on this machine.
bool asks_for_passphrase(const std::string& question);

class Passwords {
 public:
  // Returns what the user has typed, or "" for nothing. It is never called twice at a time.
  using Ask = std::function<std::string(const std::string& question)>;

  // `given` answers every question for a password; without it, `ask` does. Either may be empty.
  Passwords(std::string given, Ask ask) : given_(std::move(given)), ask_(std::move(ask)) {}

  // Returns nullopt if there is no answer, or if it was refused too often. Otherwise the caller
  // must settle() it, because others may wait for that.
  std::optional<std::string> take(const std::string& question) EXCLUDES(mutex_);
  void settle(const std::string& question, Verdict verdict) EXCLUDES(mutex_);

 private:
  struct Entry {
    std::string value;
    bool proven = false, on_trial = false, given_up = false;
    int refusals = 0;
  };
  bool is_given(const std::string& question) const;

  const std::string given_;
  const Ask ask_;
  Mutex mutex_;
  CondVar settled_;
  std::map<std::string, Entry> entries_ GUARDED_BY(mutex_);
};

class PasswordUse {
 public:
  explicit PasswordUse(Passwords* passwords) : passwords_(passwords) {}
  ~PasswordUse() { settle(Verdict::kUnknown); }
  PasswordUse(const PasswordUse&) = delete;
  PasswordUse& operator=(const PasswordUse&) = delete;

  // The same question again means that the last answer was refused, and another one that it was
  // accepted. A refused answer is never given twice.
  std::optional<std::string> answer(const std::string& question);
  // Judges the last answer, if that has not happened yet.
  void settle(Verdict verdict);
  bool awaits_verdict_on_password() const;
  bool was_refused() const { return !refused_.empty(); }

 private:
  Passwords* passwords_;
  std::string question_, value_;  // the answer that awaits its verdict
  std::set<std::string> refused_;
};

}  // namespace clusterctl::discover
