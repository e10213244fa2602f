// The options with which a command encrypts or opens a backup. Single-threaded.
// Secrets come from files or the terminal, and never from the command line.
#pragma once

#include <string>
#include <vector>

#include "backup/age.h"
#include "cli/command.h"

namespace clusterctl::cli {

class AgeLockOptions {
 public:
  void add_to(Options& options);
  // Returns an empty lock only if none of the options was given.
  Result<backup::AgeLock> read(Session& session) const;

 private:
  std::vector<std::string> recipients_, recipients_files_, passphrase_files_;
  bool encrypt_ = false;
};

class AgeKeyOptions {
 public:
  void add_to(Options& options);
  // Returns the kind of key that `archive` needs, or none if it is not encrypted.
  Result<backup::AgeKeys> read(Session& session, const fs::path& archive) const;

 private:
  std::vector<std::string> identity_files_, passphrase_files_;
};

}  // namespace clusterctl::cli
