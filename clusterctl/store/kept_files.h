// Keeps the controller's keys and certificates as records, so that the store is its whole state.
// Playbooks and ssh read and write the files, so both forms exist. Any thread.
//
// It is also a Store wrapper that saves changed files before each commit: no record then depends on
// a file that only this machine has. The inner store must seal its records.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/annotations.h"
#include "store/file_records.h"
#include "store/store.h"

namespace clusterctl::store {

// The names of the files in the store. Those below "pki/" and the API's authority are also their
// paths in the state directory. The SSH key has companions with the suffixes .pub and -cert.pub.
inline constexpr const char* kKeptAuthority = "api-pki/ca.pem";
inline constexpr const char* kKeptToken = "token";
inline constexpr const char* kKeptSshKey = "ssh-key";

struct KeptPlaces {
  fs::path state_dir, token;
  fs::path ssh_key;  // empty: none is configured
  // In a group, pki/.stored lists the digests of the stored files. A playbook that finds it waits
  // until its new key is listed, before it gives a node anything that depends on the key.
  bool announce = false;
};

// Returns the controller of a group that has led last, or "" for the store of a single one.
Result<std::string> holder_of_files(Store& store);
Status set_holder_of_files(Store& store, const std::string& member);

class KeptFiles final : public Store {
 public:
  KeptFiles(Store& inner, KeptPlaces places) : inner_(inner), places_(std::move(places)) {}

  // Call it before anything reads the files, with this controller's name in its group or with "".
  // It calls write_files() if another one has led last. Otherwise the files on disk win.
  Status take_over(const std::string& member);
  // Makes the disk follow the records, unless there are none. An SSH key of the operator that it
  // replaces is kept as KEY.replaced-DIGEST.
  Status write_files();
  // Makes the records follow the disk. If no file has changed, it costs a stat(2) for each.
  Status save();

  Result<std::vector<Record>> load(std::string_view prefix) override { return inner_.load(prefix); }
  Result<uint64_t> commit(const std::vector<Operation>& batch) override;
  Status scrub() override { return inner_.scrub(); }

 private:
  struct Listing {
    std::map<std::string, mode_t> modes;  // by name
    std::string stamps;                   // changes with any of the files
    bool whole = true;
    bool fresh = false;  // A file is so new that a further change might leave its stamp.
  };

  fs::path path_of(const std::string& name) const;
  void list(const std::string& name, int depth, Listing& out) const;
  Listing list() const;
  StoredFiles read(const Listing& listing, const StoredFiles& known) const;
  Status write_state_files(const StoredFiles& wanted, const StoredFiles& present) const;
  Status write_ssh_key(const StoredFiles& wanted, const StoredFiles& present) const;
  Status write_file(const std::string& name, const StoredFiles& wanted,
                    const StoredFiles& present) const;
  Status announce() REQUIRES(mutex_);

  Store& inner_;
  const KeptPlaces places_;
  Mutex mutex_;
  std::optional<StoredFiles> stored_ GUARDED_BY(mutex_);
  // The disk as it was last read. Only its changes are stored, so a file that write_files() could
  // not replace never replaces the record.
  StoredFiles seen_ GUARDED_BY(mutex_);
  std::optional<std::string> stamps_ GUARDED_BY(mutex_), announced_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::store
