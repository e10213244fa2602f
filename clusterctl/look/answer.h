// Decodes the answer of a node to a quick look (docs/dev/look-contract.md). The text is untrusted.
// Pure; any thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/json.h"
#include "fleet/looked.h"
#include "fleet/node.h"
#include "look/load.h"

namespace clusterctl::look {

struct SeenService {
  fleet::ServiceStatus status;
  std::vector<fleet::Warning> warnings;
  std::vector<std::string> covers;  // the codes of the warnings that were looked for
};

struct SeenOverlay {
  std::map<std::string, fleet::OverlayEndpoint, std::less<>> endpoints;
  // By network and address. A peer that was reached has no loss.
  std::map<std::pair<std::string, std::string>, std::optional<fleet::OverlayLoss>> tries;
  bool lacks_ipvs = false, untuned_ipvs = false;
  std::string failure;
};

struct Answer {
  Time asked{};
  std::chrono::seconds clock_skew{0};  // as in fleet::Sight
  std::map<std::string, SeenService> services;
  std::string files;
  std::shared_ptr<const fleet::Workloads> workloads;
  std::optional<SeenOverlay> overlay;
  std::optional<Load> load;
  std::string storage;  // JSON that only the scheduler's role reads; empty if there is none
  Json usage;           // null unless it was asked for
};

// The node has read its clock between `asked` and `answered`.
Result<Answer> decode_answer(std::string_view text, Time asked, Time answered);

}  // namespace clusterctl::look
