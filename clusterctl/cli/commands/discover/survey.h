// The first step of `discover` collects host keys, and sorts the machines by what is known of them.
// It logs in nowhere. Single-threaded, though it starts threads of its own.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/json.h"
#include "cli/machine/own_access.h"
#include "discover/targets.h"

namespace clusterctl::cli {

struct Prospect {
  enum class State {
    kSilent,   // `why` has the cause.
    kBarred,   // It gets no login, and `why` says so.
    kKnown,    // It is a node, and needs no login.
    kOffered,  // It gets a login if the caller confirms it.
  };
  State state = State::kSilent;
  discover::Target target;
  discover::Destination destination;
  SshRoute route;
  std::string addr;  // the address for its node
  std::string host_key;
  const Json* node = nullptr;    // the node at this address
  const Json* twin = nullptr;    // a node with this host key at another address
  bool is_this_machine = false;  // The command runs on it.
  bool is_listed = false;        // Its key is among the caller's fingerprints.
  Error why;

  // Returns the address with its port, unless that is 22.
  std::string where() const { return discover::login_text("", addr, route.port); }
};

struct SurveyRules {
  bool offer_known = false;
  std::optional<std::set<std::string>> fingerprints;
};

// The result points into `nodes`, the list from the daemon.
Result<std::vector<Prospect>> survey_targets(const OwnAccess& access,
                                             const discover::Targets& targets, const Json& nodes,
                                             const SurveyRules& rules);

}  // namespace clusterctl::cli
