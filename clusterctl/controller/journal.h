// How changes get into the store, whatever their size: wholly or not at all. Belongs under the
// controller's mutex; trouble() alone may be called from any thread.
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

// A record that cannot be read.
tl::unexpected<Error> damaged(const Error& why);

class Journal {
 public:
  explicit Journal(store::Store& store) : store_(store) {}

  // Rolls an unfinished large change forward, then reads every record.
  Result<std::vector<store::Record>> open();
  Result<std::vector<store::Record>> load(std::string_view prefix);

  // Writes what the store has yet to take of the last large change. Before a Batch is begun: it
  // expects the records as they are then.
  Status finish();
  // Durable when it succeeds.
  Status commit(const std::vector<store::Operation>& operations);

  // Of a record, as last seen or written; 0: there is none.
  uint64_t revision(const std::string& key) const;
  std::vector<std::string> keys_below(const std::string& prefix) const;

  // Why the store takes nothing at present (a full disk); nullopt: it did the last time.
  std::optional<Error> trouble() const EXCLUDES(mutex_);
  // While there is trouble: whether the store takes something again.
  void probe();

 private:
  Status roll_forward();
  Status write(const std::vector<store::Operation>& operations);
  Status write_large(const std::vector<store::Operation>& operations);
  Status write_in_batches(std::vector<store::Operation> operations);
  void remember_trouble(const Status& done) EXCLUDES(mutex_);

  store::Store& store_;
  std::map<std::string, uint64_t> revisions_;
  // Of a large change beyond its commit point, before anything else is written.
  std::vector<store::Operation> unfinished_;
  mutable Mutex mutex_;
  std::optional<Error> trouble_ GUARDED_BY(mutex_);
};

// The records that one change writes and removes, each expected as it was last seen. A value may
// have any size (large_value.h); of one that is kept in parts only new parts are written.
class Batch {
 public:
  explicit Batch(const Journal& journal) : journal_(journal) {}

  void put(std::string key, const Json& value);
  void remove(const std::string& key);
  void remove_below(const std::string& prefix);
  // Each entry of `changes` below `prefix`; one without a value is removed.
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
  // The parts of the value of `key` go, but for `kept`.
  void remove_parts(const std::string& key, const std::set<std::string>& kept = {});

  const Journal& journal_;
  std::vector<store::Operation> operations_;
};

}  // namespace clusterctl::controller
