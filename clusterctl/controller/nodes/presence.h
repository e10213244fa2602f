// Records which machines are reachable, as the prober and external monitors report it.
// The rules that match machines to nodes are in fleet/identity/recognize.h. Any thread may call it.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "controller/nodes/flap_limit.h"
#include "controller/nodes/monitor_report.h"
#include "controller/state/edit.h"
#include "fleet/snapshot.h"
#include "monitor/prober.h"

namespace clusterctl::controller {

class Core;

class Presence final : public monitor::Fleet {
 public:
  explicit Presence(Core& core) : core_(core) {}

  // Takes the body of POST /v1/monitor/event. Concurrent calls share one commit. The nodes keep
  // `names`, which has one entry for each machine of the body, or none.
  Result<std::vector<Seen>> report(const Json& body, std::vector<fleet::MonitorName> names = {},
                                   const Caller& caller = Caller::daemon("monitor"));

  std::shared_ptr<const fleet::Snapshot> fleet() const override;
  // Stores the prober's findings in order, in commits of a bounded size.
  Status record(const std::vector<monitor::Finding>& found) override;
  // Records since when most nodes have been unreachable; nullopt ends the isolation.
  Status isolated(std::optional<Time> since, const std::string& message) override;
  bool is_logged_in(const std::string& id) const override;

  // Commits the changes that the flap limit has delayed long enough.
  void commit_delayed(Edit& edit);

 private:
  void process(Edit& edit, Report& report, fleet::Snapshot& fleet);
  bool admit(Edit& edit, const std::string& id, fleet::Snapshot& fleet,
             std::set<std::string>& changed);

  Core& core_;
  ReportQueue reports_;
  Guarded<FlapLimit> flap_limit_;
};

}  // namespace clusterctl::controller
