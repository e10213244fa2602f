// The delivery cursors of the receivers, kept across restarts in a record of the store.
// One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/files.h"
#include "store/store.h"

namespace clusterctl::notify {

// Maps a receiver's name to the number of its last settled fleet event. An event is settled when it
// is delivered, dropped or filtered out.
using Cursors = std::map<std::string, uint64_t>;

class Ledger {
 public:
  virtual ~Ledger() = default;
  // Returns no cursors if none were saved, and an Error if they are damaged.
  virtual Result<Cursors> load() = 0;
  // The cursors are durable when this returns.
  virtual Status save(const Cursors& cursors) = 0;
};

// Earlier releases kept the cursors in `old_file`. It is read while there is no record, and stays
// for those who go back to such a release.
class StoreLedger final : public Ledger {
 public:
  StoreLedger(store::Store& store, fs::path old_file)
      : store_(store), old_file_(std::move(old_file)) {}
  Result<Cursors> load() override;
  Status save(const Cursors& cursors) override;

 private:
  store::Store& store_;
  const fs::path old_file_;
};

}  // namespace clusterctl::notify
