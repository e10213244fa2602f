// Opens a secret link in the user's browser without showing it in the process list.
// Single-threaded.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"

namespace clusterctl::cli {

class Browser {
 public:
  // Takes the commands in BROWSER, or else xdg-open if there is a display.
  explicit Browser(std::map<std::string, std::string> env);

  bool available() const { return !commands_.empty(); }
  // Starts the browser on a private file that redirects to `link` and is removed after 30 s. The
  // link must need no escaping in HTML.
  Status open(const std::string& link) const;

 private:
  std::string variable(const std::string& name) const;
  Status start(const std::string& file) const;

  const std::map<std::string, std::string> env_;
  std::vector<std::string> commands_;
};

}  // namespace clusterctl::cli
