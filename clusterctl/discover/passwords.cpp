#include "discover/passwords.h"

namespace clusterctl::discover {
namespace {

// pam_faillock locks an account at the third failure, and fail2ban bans at the fifth.
constexpr int kMaxTypings = 2;
// A password that has worked is withheld after so many other machines have refused it.
constexpr int kMaxLaterRefusals = 3;

}  // namespace

// ssh puts "(user@host) " before the questions of a server, so none can pass for this one.
bool asks_for_passphrase(const std::string& question) {
  return question.starts_with("Enter passphrase for ");
}

bool Passwords::is_given(const std::string& question) const {
  return !given_.empty() && !asks_for_passphrase(question);
}

std::optional<std::string> Passwords::take(const std::string& question) {
  MutexLock lock(mutex_);
  Entry& entry = entries_[question];
  while (entry.on_trial) settled_.wait(mutex_);
  if (entry.value.empty() && !entry.given_up) {
    if (is_given(question)) {
      entry.value = given_;
    } else if (ask_) {
      entry.value = ask_(entry.refusals > 0 ? "That was refused. " + question : question);
    }
    entry.given_up = entry.value.empty();
  }
  if (entry.given_up) return std::nullopt;
  entry.on_trial = !entry.proven;
  return entry.value;
}

void Passwords::settle(const std::string& question, Verdict verdict) {
  MutexLock lock(mutex_);
  Entry& entry = entries_[question];
  entry.on_trial = false;
  settled_.notify_all();
  if (verdict == Verdict::kAccepted && !entry.proven) {
    entry.proven = true;
    entry.refusals = 0;
  }
  if (verdict != Verdict::kRefused) return;
  if (!entry.proven) entry.value.clear();
  const int typings = is_given(question) ? 1 : kMaxTypings;
  entry.given_up = ++entry.refusals >= (entry.proven ? kMaxLaterRefusals : typings);
}

std::optional<std::string> PasswordUse::answer(const std::string& question) {
  settle(question == question_ ? Verdict::kRefused : Verdict::kAccepted);
  auto value = passwords_ ? passwords_->take(question) : std::nullopt;
  if (!value) return std::nullopt;
  question_ = question;
  value_ = *value;
  if (!refused_.contains(question + *value)) return value;
  settle(Verdict::kUnknown);
  return std::nullopt;
}

void PasswordUse::settle(Verdict verdict) {
  if (question_.empty()) return;
  if (verdict == Verdict::kRefused) refused_.insert(question_ + value_);
  passwords_->settle(question_, verdict);
  question_.clear();
}

bool PasswordUse::awaits_verdict_on_password() const {
  return !question_.empty() && !asks_for_passphrase(question_);
}

}  // namespace clusterctl::discover
