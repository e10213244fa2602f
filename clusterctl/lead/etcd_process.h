// Starts and stops the etcd of this controller. One thread at a time.
// The packaged daemon uses the unit clusterctl-etcd, and any other one a detached process. Either
// way etcd outlives the daemon, so a restart of the daemon costs the group no vote.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <string>

#include "base/error.h"
#include "base/files.h"
#include "lead/member.h"

namespace clusterctl::lead {

class EtcdProcess {
 public:
  // `self` is this program.
  EtcdProcess(fs::path state_dir, fs::path self)
      : state_dir_(std::move(state_dir)), self_(std::move(self)) {}

  bool running();
  // Starts etcd unless it runs, or was started a moment ago.
  Status keep_running();
  // Starts etcd as the only member, on a copy of its data. The original stays as it is.
  Status start_alone();
  Status stop();
  // Returns the last line that a detached etcd has written, or "".
  std::string last_words() const;
  // Returns where the operator finds etcd's messages.
  std::string log_hint() const;

 private:
  bool has_unit() const;
  Status start_detached(bool alone);

  const fs::path state_dir_, self_;
  pid_t child_ = 0;
  std::chrono::steady_clock::time_point next_start_{};
};

// Checks that etcd could listen at the member's address and ports.
Status check_ports(const MemberAddress& contact);

// Implements `clusterctl run-etcd STATE_DIR [--alone]`. It returns only if etcd cannot be started.
Error exec_etcd(const fs::path& state_dir, bool alone);

}  // namespace clusterctl::lead
