// This controller's part in its group.
// Once a second its thread keeps etcd running, sends the controller's report and reads the roster.
// On the leader it also promotes those that have joined. One thread starts and destroys it; any
// thread may call the rest.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/annotations.h"
#include "lead/etcd_process.h"
#include "lead/lease.h"
#include "lead/member.h"
#include "lead/roster.h"

namespace clusterctl::lead {

class Group {
 public:
  using Instant = std::chrono::steady_clock::time_point;
  struct Options {
    fs::path self;  // this program
    std::chrono::seconds lease{15};
    Report report;
    std::function<void()> on_change;  // The lease is lost, or this controller was removed.
    // Returns the ids of this controller's sealing keys.
    std::function<std::vector<std::string>()> keys;
  };

  Group(Member member, std::string secret, Options options);
  // etcd keeps running, and the lease is not given up.
  ~Group();

  void start();
  // Returns true once a majority has answered, and false after `limit` or a stop.
  bool await_majority(std::chrono::seconds limit, const std::stop_token& stop) const;
  // Reads the roster now, for a caller that has just changed it.
  Status refresh();
  void edit_report(const std::function<void(Report&)>& edit);
  Status set_phase(Phase phase);

  Report report() const;
  Roster roster() const;
  // Returns when the last successful reading of the roster began.
  Instant read_at() const;
  Member member() const;
  const std::string& secret() const { return secret_; }
  const std::shared_ptr<store::EtcdClient>& etcd() const { return etcd_; }
  Lease& lease() { return lease_; }
  // Serialises the changes of who is a member.
  std::mutex& admission() { return admission_; }

 private:
  void keep_up(const std::stop_token& stop);
  void examine_own_etcd();
  Status send_report();
  Result<Roster> read_roster() const;
  void remember_others(const Roster& roster);
  void tend_etcd();

  const std::string secret_;
  const Options options_;
  const std::shared_ptr<store::EtcdClient> etcd_;
  store::EtcdClient own_etcd_;
  EtcdProcess process_;
  Instant version_checked_{};  // These two belong to the thread of keep_up().
  Status version_fits_;
  Lease lease_;
  std::mutex admission_;
  std::mutex refreshing_;  // It guards the next two, and is taken before mutex_.
  int64_t report_lease_ = 0;
  std::string sent_report_;
  mutable Mutex mutex_;
  Member member_ GUARDED_BY(mutex_);
  Report report_ GUARDED_BY(mutex_);
  Roster roster_ GUARDED_BY(mutex_);
  Instant read_at_ GUARDED_BY(mutex_){};
  std::jthread thread_;
};

}  // namespace clusterctl::lead
