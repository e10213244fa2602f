// A Store wrapper that seals the records which can hold a secret (docs/dev/decisions/security.md).
// Any thread. All writers of one store must share one SealedStore.
//
// Callers see clear values. The inner store's records can be copied to another back end without a
// key. The key that seals the record meta/sealing is the one in use, and that record also says what
// a rotation still has to do, so any daemon with the ring can finish it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/annotations.h"
#include "store/sealing_keys.h"
#include "store/store.h"

namespace clusterctl::store {

bool must_be_sealed(std::string_view key);

// Returns the ids of the keys that the records of an inner store name.
Result<std::set<std::string>> sealing_keys_needed(Store& inner);
// Fails with kRefused "no_sealing_key", and names the place, if the ring lacks one of them.
Status check_sealing_keys(const std::set<std::string>& needed, const SealingKeys& keys);

class SealedStore final : public Store {
 public:
  // Gets the id of a new key that is in the ring and seals nothing yet. A failure ends the
  // rotation. Commits go on meanwhile.
  using KeyHook = std::function<Status(const std::string& key_id)>;

  // Writes nothing, and fails as check_sealing_keys() does. Both arguments must outlive the result.
  static Result<std::unique_ptr<SealedStore>> open(Store& inner, SealingKeys& keys);

  Result<std::vector<Record>> load(std::string_view prefix) override;
  Result<uint64_t> commit(const std::vector<Operation>& batch) override;
  Status scrub() override { return inner_.scrub(); }

  // Gives a store without a key its first one, seals what is clear, and finishes a rotation. Call
  // it at each start. After a failure the store still works, in clear if key_id() is empty.
  Status seal_all();
  // Seals all with a new key and drops the old one. A fixed ring supplies its newest key instead.
  // Callers keep the revisions that they know. Only one rotation runs at a time.
  Status rotate(const KeyHook& before_use = {});

  // Returns the id of the key in use, or "" while secrets are stored in clear.
  std::string key_id() const;
  const SealingKeys& keys() const { return keys_; }

 private:
  // The content of meta/sealing.
  struct Progress {
    bool unfinished = false;           // Old values may remain, if only in free pages.
    std::vector<std::string> retired;  // These keys leave the ring at the end.
  };
  // A record that was sealed anew has a revision of which its writer knows nothing.
  struct Revisions {
    uint64_t shown = 0, stored = 0;
  };

  SealedStore(Store& inner, SealingKeys& keys) : inner_(inner), keys_(keys) {}

  Status read_progress();
  Status write_progress(const SealingKey& key, Progress progress);
  Progress progress() const;
  std::optional<SealingKey> key() const;
  Result<std::string> opened(const Record& record) const;
  Status take_first_key();
  Status switch_key(const SealingKey& old, const KeyHook& before_use);
  Status finish(const SealingKey& key);
  Result<std::vector<Record>> outdated(const SealingKey& key);
  Status seal_again(const SealingKey& key, const std::vector<Record>& records);

  Store& inner_;
  SealingKeys& keys_;
  std::mutex rotating_;  // taken before mutex_
  mutable Mutex mutex_;  // held during each call of the inner store that uses the members below
  Progress progress_ GUARDED_BY(mutex_);
  std::map<std::string, Revisions> revisions_ GUARDED_BY(mutex_);
  mutable Mutex key_mutex_;  // taken last, so that key_id() never waits for a commit
  std::optional<SealingKey> key_ GUARDED_BY(key_mutex_);
};

}  // namespace clusterctl::store
