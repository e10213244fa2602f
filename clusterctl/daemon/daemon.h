// The daemon's process, which changes between the roles of leader and standby.
// A single controller leads on SQLite for as long as it runs. A controller of a group stands by
// until it gets the lease, and leads on etcd until it loses that. Only the main thread uses it.
#pragma once

#include <chrono>
#include <memory>
#include <stop_token>

#include "daemon/leader.h"
#include "daemon/setup.h"
#include "daemon/standby.h"
#include "lead/group.h"
#include "lead/orders.h"

namespace clusterctl::daemon {

class Daemon {
 public:
  explicit Daemon(DaemonConfig config) : setup_(std::move(config)) {}

  // Returns when the Unix socket answers.
  Status start(const std::stop_token& stop);
  // Changes roles until a stop is requested. After an Error the process must end.
  Status run(const std::stop_token& stop);
  // Playbook runs and etcd continue.
  void stop();

 private:
  using Instant = std::chrono::steady_clock::time_point;
  const fs::path& state_dir() const { return setup_.config.state_dir; }

  // daemon/daemon.cpp: who leads
  Status open_sqlite();
  Status lead_alone();
  Result<std::unique_ptr<lead::Group>> open_group(lead::Member member);
  Status enter_group(lead::Member member, const std::stop_token& stop);
  Status lead_group();
  Status start_leader();
  Status stand_by();
  Status watch_as_leader(const std::stop_token& stop);
  Status watch_as_standby(const std::stop_token& stop);
  Status step_down(const std::stop_token& stop);
  bool may_lead() const;

  // daemon/moves.cpp: the state moves between SQLite and etcd
  Status enable(lead::MemberAddress contact, const std::stop_token& stop);
  Status move_to_etcd(lead::Group& group, const std::stop_token& stop);
  Status disable();
  Status rescue(const std::string& by, const std::stop_token& stop);
  Status copy_from_lone_etcd(const lead::Member& member, const std::stop_token& stop);
  Status leave_group();

  DaemonSetup setup_;
  lead::Orders orders_;
  // In a group it is empty, and stays open to keep a second daemon out. Otherwise the leader has
  // it.
  std::unique_ptr<store::Store> sqlite_;
  std::unique_ptr<lead::Group> group_;
  // Beside a standby, this is a leader that has stopped and whose memory answers reads.
  std::unique_ptr<Leader> leader_;
  std::unique_ptr<Standby> standby_;
  Instant lost_at_{}, next_try_{}, next_digest_{};
  bool gives_way_ = false;  // It has stepped down, and waits for another to lead.
};

// The file names the epoch of the last lease under which this controller has begun to lead.
inline fs::path led_file(const fs::path& state_dir) {
  return lead::group_dir(state_dir) / "led";
}

}  // namespace clusterctl::daemon
