// The Python program of a quick look, which is sent to the node (docs/dev/look-contract.md).
// It is read once and immutable afterwards; any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/files.h"

namespace clusterctl::look {

class Program {
 public:
  // Reads `playbooks`/look, and the look files of the roles beside it with all that they import.
  static Result<Program> read(const fs::path& playbooks);

  // Returns the two lines that start the program on a node with these services.
  std::string opening(const std::vector<std::string>& services) const;

 private:
  struct File {
    std::string text;  // as a JSON string
    std::vector<std::string> imports;
  };

  std::string main_;  // as a JSON string
  std::vector<std::string> always_;
  std::map<std::string, File> files_;
};

}  // namespace clusterctl::look
