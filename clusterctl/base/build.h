// Names the build of a program more exactly than its version. Plain data; any thread.
#pragma once

#include <string>

namespace clusterctl {

struct Build {
  std::string commit;   // It ends in "-dirty" if files were changed, and is empty if unknown.
  std::string package;  // the version as dpkg shows it; empty without a package
  // This version of cpp-httplib is compiled in. Other controllers do not report theirs.
  std::string httplib = {};
};

}  // namespace clusterctl
