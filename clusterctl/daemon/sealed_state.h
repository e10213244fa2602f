// The leader's view of its store: secrets are sealed, and its keys and certificates are records.
// The main thread opens, starts and destroys it. Any thread may call the rest.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "api/routes/sealing_key.h"
#include "base/annotations.h"
#include "daemon/setup.h"
#include "store/kept_files.h"
#include "store/sealed_store.h"

namespace clusterctl::daemon {

// The settings for sealing in a group. A single controller leaves them empty.
struct GroupSealing {
  std::string member = {};                          // identifies this controller
  store::SealedStore::KeyHook before_new_key = {};  // waits until all standbys hold the key
};

class SealedState {
 public:
  SealedState(const DaemonSetup& setup, store::Store& raw, GroupSealing group)
      : setup_(setup), raw_(raw), group_(std::move(group)) {}

  // Checks the key and seals what is clear. If another controller led last, it writes that one's
  // files, so it must come before anything reads them.
  Status open();
  // Saves the files now, and from then on also between commits.
  void start();
  void stop() { keeper_ = {}; }

  store::Store& store() { return kept_ ? static_cast<store::Store&>(*kept_) : *sealed_; }
  const store::SealingKeys& keys() const { return *keys_; }
  std::vector<Problem> problems() const;
  // It serves controller::Settings::archive_keys.
  std::vector<std::string> archive_keys() const;
  Result<api::SealingKeyView> rotate(bool dry_run);

 private:
  void seal_all();
  void keep_up(const std::stop_token& stop);
  std::optional<Error> trouble() const;

  const DaemonSetup& setup_;
  store::Store& raw_;
  const GroupSealing group_;
  std::unique_ptr<store::SealingKeys> keys_;  // read anew, because a standby changes the file
  std::unique_ptr<store::SealedStore> sealed_;
  std::unique_ptr<store::KeptFiles> kept_;  // null while the store is in clear, and in a trial
  mutable Mutex mutex_;
  std::optional<Error> trouble_ GUARDED_BY(mutex_);  // why the last sealing has failed
  std::jthread keeper_;
};

}  // namespace clusterctl::daemon
