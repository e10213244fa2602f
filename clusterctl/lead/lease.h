// The lease in etcd by which one controller of a group leads.
// One thread calls resume, acquire and wait_for_vacancy; any thread may call the rest.
//
// The leader renews every fifth of the ttl, and stops leading two thirds of it after the start of
// its last good renewal. It writes that deadline to <state_dir>/lease, where the shims read it, as
// "BOOT_ID DEADLINE_MS EPOCH". <state_dir>/leader holds "LEASE_ID EPOCH" for the next daemon.
//
// etcd may end a lease early: a member that led etcd and was frozen revokes all leases when it
// wakes. So the key "tenure" outlives a lease that was not released, and nobody else acquires
// until the deadline of that lease must have passed.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "base/annotations.h"
#include "store/etcd_store.h"

namespace clusterctl::lead {

class Lease {
 public:
  // `on_lost` is called on the renewing thread, once for each loss, and not for a release. It may
  // not destroy the lease.
  Lease(std::shared_ptr<store::EtcdClient> client, std::string name, fs::path state_dir,
        std::chrono::seconds ttl, std::function<void()> on_lost);
  // Stops renewing and revokes nothing, so that the next daemon can resume.
  ~Lease();

  // Takes up the lease of the previous daemon, if that still lives and its deadline is ahead. While
  // etcd does not answer, it tries until that deadline.
  bool resume();
  // Tries once. Returns false if another controller leads, or may still believe that it does.
  Result<bool> acquire();
  // Returns when acquire() is worth a try, after `limit`, or when a stop is requested.
  void wait_for_vacancy(std::chrono::milliseconds limit, std::stop_token stop);

  // Is false from the deadline on, even if the renewing thread is stuck.
  bool holds() const;
  // Returns the fence of the lease that is held now. It never holds again once that has ended, and
  // it may outlive the lease.
  store::Fence fence() const;
  // Expires the lease file and then revokes the lease, so that another can lead at once.
  void release();

 private:
  class HeldLease;
  enum class Renewal { kDone, kTryAgain, kLost };
  // The latest lease, as a standby has observed it.
  struct Predecessor {
    int64_t epoch = 0;
    // From this time since boot on, its deadline has certainly passed.
    std::optional<std::chrono::milliseconds> over_at;
  };

  std::shared_ptr<HeldLease> held_lease() const;
  Result<bool> is_vacant(const store::EtcdClient::Wanted& wanted);
  Result<bool> claim();
  Renewal renew(HeldLease& held_lease, const store::EtcdClient::Wanted& wanted);
  bool end(HeldLease& held_lease, bool* file_expired = nullptr);
  void keep_renewing(const std::stop_token& stop);

  const std::shared_ptr<store::EtcdClient> client_;
  const std::string name_;
  const fs::path state_dir_;
  const std::chrono::milliseconds ttl_;
  const std::chrono::milliseconds call_limit_;
  const std::function<void()> on_lost_;
  Predecessor predecessor_;
  Mutex file_mutex_;  // is held while the lease file is written, and never by holds()
  mutable Mutex mutex_;
  std::shared_ptr<HeldLease> held_lease_ GUARDED_BY(mutex_);
  std::jthread renewer_;
};

// Returns the name of the leading controller, or "" if none leads.
Result<std::string> current_leader(store::EtcdClient& client);

}  // namespace clusterctl::lead
