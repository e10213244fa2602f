// The journal lets the Writer store a change of any size atomically.
// It needs the controller's lock, except for trouble(), which any thread may call.
//
// A change beyond the limits of one batch is written as chunks below `commit/` first; a last record
// makes it valid (the commit point). Then it is rolled forward chunk by chunk; a daemon that dies
// in between rolls it forward at its next start.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/annotations.h"
#include "base/json.h"
#include "store/store.h"

namespace clusterctl::controller {

class Journal {
 public:
  explicit Journal(store::Store& store) : store_(store) {}

  // Rolls an unfinished large change forward, then reads every record.
  Result<std::vector<store::Record>> open();
  Result<std::vector<store::Record>> load(std::string_view prefix);

  // Writes the rest of the last large change. Call it before building a Batch, which depends on the
  // current revisions of the records.
  Status finish();
  // The operations are durable once this succeeds.
  Status commit(const std::vector<store::Operation>& operations);

  // Returns the last known revision of a record, or 0 if it does not exist.
  uint64_t revision(const std::string& key) const;
  std::vector<std::string> keys_below(const std::string& prefix) const;
  bool has_keys_below(const std::string& prefix) const;

  // Returns the reason why the store refuses writes, such as a full disk, or nullopt if it works.
  std::optional<Error> trouble() const EXCLUDES(mutex_);
  // Tests whether a store that has refused writes accepts them again.
  void probe();

 private:
  Status roll_forward();
  Status write(const std::vector<store::Operation>& operations);
  Status write_large(const std::vector<store::Operation>& operations);
  Status write_in_batches(std::vector<store::Operation> operations);
  void remember_trouble(const Status& done) EXCLUDES(mutex_);

  store::Store& store_;
  std::map<std::string, uint64_t> revisions_;
  // The rest of a committed large change. It must be written before anything else.
  std::vector<store::Operation> unfinished_;
  mutable Mutex mutex_;
  std::optional<Error> trouble_ GUARDED_BY(mutex_);
};

// The writes and removals of one change. Each expects the record's last known revision. A value may
// have any size (large_value.h); only the new parts of a large one are written.
class Batch {
 public:
  explicit Batch(const Journal& journal) : journal_(journal) {}

  void put(std::string key, const Json& value);
  void remove(const std::string& key);
  void remove_below(const std::string& prefix);
  // Writes each entry of `changes` below `prefix`, or removes it if it has no value.
  template <typename T, typename ToRecord>
  void set(std::string_view prefix, const std::map<std::string, std::optional<T>>& changes,
           ToRecord to_record) {
    for (const auto& [id, value] : changes) {
      const std::string key = std::string(prefix) + id;
      if (value) {
        put(key, to_record(*value));
      } else {
        remove(key);
      }
    }
  }

  const Journal& journal() const { return journal_; }
  const std::vector<store::Operation>& operations() const { return operations_; }

 private:
  // Removes the parts of the key's value, except those in `kept`.
  void remove_parts(const std::string& key, const std::set<std::string>& kept = {});

  const Journal& journal_;
  std::vector<store::Operation> operations_;
};

}  // namespace clusterctl::controller
