// The options with which a command reaches an S3 bucket. Single-threaded.
// The secret key comes from a file or the terminal, and never from the command line.
#pragma once

#include <string>

#include "backup/destination.h"
#include "cli/command.h"

namespace clusterctl::cli {

class S3Options {
 public:
  void add_to(Options& options);
  bool given() const { return !(region_ + access_key_ + secret_file_ + ca_file_).empty(); }
  // Returns what was given, without a URL. A terminal asks for the secret of a given access key.
  Result<backup::DestinationSettings> read(Session& session) const;

 private:
  std::string region_, access_key_, secret_file_, ca_file_;
};

}  // namespace clusterctl::cli
