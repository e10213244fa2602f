// The versions of Docker with known faults, from the catalog's `engine_faults`. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::catalog {

// The head of playbooks/catalog.yml explains the columns.
struct EngineFault {
  std::string code, effect, source;
  std::vector<std::pair<std::string, std::string>> versions;  // the first and last of each range
  std::string mended;
  bool only_mixed = false;
  int64_t loses_data_from = 0;

  // A short version such as 29.2 is affected only if all that begin with it are.
  bool affects(std::string_view version) const;
  bool loses_data_at(int64_t snapshot_bytes) const {
    return loses_data_from > 0 && snapshot_bytes >= loses_data_from;
  }
  // Returns "Docker VERSION EFFECT (SOURCE)".
  std::string describe(std::string_view version) const;
};

Result<std::vector<EngineFault>> read_engine_faults(const Json& table);

// Returns the first of `offered` without a fault that loses data, or else the first, or "".
std::string recommended_engine(const std::vector<EngineFault>& faults,
                               const std::vector<std::string>& offered);

}  // namespace clusterctl::catalog
