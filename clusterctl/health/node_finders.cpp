// Finds what is wrong with single nodes.
#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/time.h"
#include "fleet/member_reports.h"
#include "fleet/service_causes.h"
#include "fleet/warnings.h"
#include "health/causes.h"
#include "health/finders.h"
#include "plan/context.h"

namespace clusterctl::health {
namespace {

namespace cause = fleet::cause;

// Roles renew earlier than that whenever they converge a node.
constexpr std::chrono::hours kCertificateSoon{24 * 60};

const fleet::Sight& sight_of(const Facts& facts, const fleet::Node& node) {
  static const fleet::Sight kInOrder;
  const auto it = facts.looked.sights.find(node.id);
  return it == facts.looked.sights.end() ? kInOrder : it->second;
}

void offer_prune(Finding& finding) {
  finding.request = {{"kind", "prune"}};
}

// Judges the services of one node after another.
class ServiceJudge {
 public:
  explicit ServiceJudge(const Facts& facts)
      : facts_(facts),
        members_(facts.fleet),
        stumbling_(member_is_busy(facts)),
        registries_(plain_registries(facts.catalog)) {
    for (const fleet::View& view : facts.views) {
      if (!view.members.empty() && view.count().margin() < 0) lost_.insert(view.service);
    }
  }

  void judge(const fleet::Node& node, Findings& out) const {
    if (has_vanished(node)) {
      const bool known = node.status.presence == fleet::Presence::kDisappeared;
      out.push_back({.code = code::kDisappeared,
                     .node = &node,
                     .message = "the machine does not answer",
                     .since = known ? node.status.last_seen : std::nullopt});
      return;
    }
    std::set<std::string_view> failed;  // A service that needs one of these is no news.
    for (const std::string& name : node.status.applied->services) {
      const catalog::Service* service = facts_.catalog.service(name);
      const auto report = node.status.services.find(name);
      if (!service || report == node.status.services.end()) continue;
      const fleet::ServiceStatus& status = report->second;
      const bool follows = std::ranges::any_of(
          service->needs, [&](const std::string& need) { return failed.contains(need); });
      const bool missed = status.healthy && !stumbling_ && is_missed(node, name);
      if (follows || missed || !status.healthy) failed.insert(name);
      if (follows) continue;
      if (missed) {
        out.push_back({code::kUnhealthy, &node, "the other members do not reach it", name, name});
        explain(std::string(cause::kNotReached), out.back());
      } else if (!status.healthy && !is_excused(name, status)) {
        const std::string_view code = code_of(*service, status);
        out.push_back({code, &node, status.message, subject_of(code, *service), name});
        explain(status.cause, out.back());
        // Only the engine can be pruned on a full disk, because etcd needs room for a copy.
        if (code == code::kDiskFull && service->disrupts == "node") offer_prune(out.back());
      }
    }
  }

 private:
  void explain(const std::string& word, Finding& finding) const {
    explain_cause(facts_.fleet, facts_.catalog, facts_.views, word, finding);
  }

  // Looks renew the reports of members in turn, so for them the agreed view decides.
  bool is_missed(const fleet::Node& node, const std::string& service) const {
    for (const fleet::View& view : facts_.views) {
      const fleet::SeenMember* member = view.service == service ? view.of(node.id) : nullptr;
      if (member) return !member->reachable;
    }
    return members_.is_newly_unreachable(node, service);
  }

  // The presence probe needs a minute, and gives up while the controller seems to be cut off.
  bool has_vanished(const fleet::Node& node) const {
    if (node.status.presence == fleet::Presence::kDisappeared) return true;
    return sight_of(facts_, node).silent &&
           std::ranges::any_of(node.status.services, [&](const auto& entry) {
             return entry.second.cause == cause::kNotReached || is_missed(node, entry.first);
           });
  }

  bool is_excused(const std::string& service, const fleet::ServiceStatus& status) const {
    if (status.cause == cause::kNoMajority && lost_.contains(service)) return true;
    if (status.cause == cause::kAddressUnheld || status.cause == cause::kAddressShared) return true;
    const bool own_fault =
        status.cause == cause::kStopped || status.cause == cause::kDiskFull ||
        status.cause == cause::kNotMember || status.cause == cause::kLocked ||
        status.cause == cause::kDataDisk || status.cause == cause::kQuotaFull ||
        cause::prevents_start(status.cause) || status.cause == cause::kStorage ||
        status.cause == cause::kStorageEmpty || status.cause == cause::kCorrupt ||
        status.cause == cause::kDataIncomplete || (status.cause == cause::kSlow && !stumbling_);
    // Whatever builds on the cluster fails on the sound nodes too, until a leader is elected.
    return !own_fault && (stumbling_ || !lost_.empty()) &&
           (status.looked || !status.members.empty());
  }

  static std::string subject_of(std::string_view code, const catalog::Service& service) {
    if (code == code::kSlow && service.disrupts == "node") return "the engine";
    return code == code::kUnhealthy || code == code::kSlow ? service.name : "";
  }

  std::string_view code_of(const catalog::Service& service,
                           const fleet::ServiceStatus& status) const {
    if (registries_.contains(service.name)) {
      if (status.cause == cause::kStorage) return code::kRegistryStorageDown;
      if (status.cause == cause::kStopped || status.cause == cause::kStorageEmpty)
        return code::kRegistryDown;
    }
    if (status.cause == cause::kDataIncomplete) return code::kManagerLacksData;
    if (status.cause == cause::kSlow) return code::kSlow;
    if (status.cause == cause::kDiskFull) return code::kDiskFull;
    if (status.cause == cause::kQuotaFull) return code::kQuotaFull;
    const bool is_down = status.cause == cause::kStopped || cause::prevents_start(status.cause);
    if (is_down && service.disrupts == "node") return code::kEngineDown;
    if (status.cause == cause::kNotMember && service.schedules) return code::kOutOfSwarm;
    return code::kUnhealthy;
  }

  const Facts& facts_;
  const fleet::MemberReports members_;
  const bool stumbling_;
  const std::set<std::string_view> registries_;
  std::set<std::string> lost_;  // the services that have lost their majority
};

struct WarningCheck {
  std::string_view warning, check;
  bool advises = false;  // The warning's hint says better than the check what to do.
};
constexpr WarningCheck kChecksOfWarnings[] = {
    {fleet::kDiskSpaceWarning, code::kDiskLow},
    {"quota_low", code::kQuotaLow},
    {"network_filling", code::kNetworkFilling},
    {fleet::kSecurityUpdatesWarning, code::kSecurityUpdates},
    {fleet::kRebootDueWarning, code::kRebootDue},
    {fleet::kServiceUpdatesWarning, code::kServiceUpdates},
    {"security_kept_back", code::kUpdatesKeptBack},
    {"updates_unknown", code::kUpdatesUnknown, true},
    {"packages_unfinished", code::kPackagesUnfinished},
    {fleet::kSourceRefusedWarning, code::kSourceRefused, true},
    {fleet::kKernelNotRunningWarning, code::kKernelNotRunning, true},
    {fleet::kBootNearlyFullWarning, code::kBootNearlyFull},
    {fleet::kUnattendedRebootsWarning, code::kUnattendedReboots, true}};

// A warning that an earlier release has stored names its remedy only in the hint.
bool is_cured_by(const fleet::Warning& warning, const std::string& kind) {
  return warning.remedy.empty() ? warning.hint.contains("node " + kind) : warning.remedy == kind;
}

// A patch keeps the version of each service, so it cannot install a new one.
void offer_upgrade(Finding& finding) {
  for (const auto& [name, status] : finding.node->status.services) {
    if (!status.offered) continue;
    for (const auto& [service, versions] : *status.offered) {
      const auto installed = status.installed.find(service);
      if (versions.empty() || installed == status.installed.end() ||
          installed->second == versions[0])
        continue;
      finding.subject = service;
      finding.advice = "an upgrade installs the new version node by node";
      finding.command = "clusterctl service upgrade " + service;
      return;
    }
  }
}

void add_cure_of_warning(const fleet::Warning& w, Finding& finding) {
  const auto* row = std::ranges::find(kChecksOfWarnings, w.code, &WarningCheck::warning);
  if (w.fault) finding.subject = w.code;
  if (w.fault || (row != std::end(kChecksOfWarnings) && row->advises)) finding.advice = w.hint;
  if (finding.code == code::kDiskLow && is_cured_by(w, "prune")) offer_prune(finding);
  if (finding.code == code::kServiceUpdates && !is_cured_by(w, "patch")) offer_upgrade(finding);
  if (finding.code == code::kUnattendedReboots && is_cured_by(w, "update"))
    finding.request = {{"kind", "update"}};
}

}  // namespace

bool is_on_duty(const Facts& facts, const fleet::Node& node) {
  if (facts.as_on_duty.contains(node.id)) return true;
  return node.status.applied && node.status.lifecycle == fleet::Lifecycle::kAllocated &&
         !facts.busy.contains(node.id);
}

bool should_work(const Facts& facts, const fleet::Node& node) {
  const bool has_failed = has_condition(node.status, fleet::condition::kFailed) ||
                          has_condition(node.status, fleet::condition::kInterrupted);
  return is_on_duty(facts, node) ||
         (has_failed && plan::serves(node) && !facts.busy.contains(node.id));
}

bool member_is_busy(const Facts& facts) {
  return std::ranges::any_of(facts.views, [&](const fleet::View& view) {
    return std::ranges::any_of(view.members, [&](const fleet::SeenMember& member) {
      return facts.busy.contains(member.node);
    });
  });
}

bool is_voter(const Facts& facts, const fleet::Node& node) {
  return std::ranges::any_of(facts.views,
                             [&](const fleet::View& view) { return view.of(node.id) != nullptr; });
}

std::optional<Time> last_report(const fleet::Node& node) {
  std::optional<Time> newest;
  for (const auto& [name, status] : node.status.services)
    newest = std::max(newest.value_or(status.observed), status.observed);
  return newest;
}

std::chrono::seconds allowed_age_of_workers(const fleet::Looked& looked) {
  return looked.round * 3 / 2 + std::chrono::seconds(30);
}

bool is_current(const Facts& facts, const fleet::Node& node) {
  const std::optional<Time> last = last_report(node);
  const auto& applied = node.status.applied;
  const bool of_registry = applied && facts.catalog.registry().carried(applied->capabilities);
  const auto limit = of_registry || is_voter(facts, node) ? fleet::kManagersAge
                                                          : allowed_age_of_workers(facts.looked);
  return last && std::chrono::abs(facts.now - *last) <= limit;
}

bool is_problem(const fleet::Condition& condition, const fleet::Node& node,
                const fleet::Cluster& cluster) {
  if (fleet::condition_type(condition.type).severity == fleet::Severity::kNote) return false;
  // The drift policy `never` says that drift is no problem.
  if (condition.type == fleet::condition::kDrifted) return cluster.drift_policy != "never";
  // Failed is not listed if another condition from the same job explains it.
  return condition.type != fleet::condition::kFailed ||
         std::ranges::none_of(node.status.conditions, [&](const fleet::Condition& other) {
           return other.type != condition.type && other.job == condition.job;
         });
}

std::string certificate_trouble(const fleet::ServiceStatus& status, Time now) {
  if (!status.certificate_ends || *status.certificate_ends - now > kCertificateSoon) return "";
  return std::format("its certificate {} on {}",
                     *status.certificate_ends > now ? "ends" : "has ended",
                     format_time(*status.certificate_ends).substr(0, 10));
}

void find_services(const Facts& facts, Findings& out) {
  const ServiceJudge judge(facts);
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (should_work(facts, node)) judge.judge(node, out);
  }
}

void find_unseen(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (!is_on_duty(facts, node) || node.status.presence == fleet::Presence::kDisappeared ||
        is_current(facts, node))
      continue;
    const std::string& failure = sight_of(facts, node).failure;
    Finding finding{code::kNotSeen, &node, "the look has failed: " + failure};
    if (failure.empty())
      finding.message =
          facts.looked.off.empty() ? "its next look is still to come" : facts.looked.off;
    finding.since = last_report(node);
    out.push_back(std::move(finding));
  }
}

void find_conditions(const Facts& facts, Findings& out) {
  const auto lacks_data = [](const auto& entry) {
    return entry.second.cause == fleet::cause::kDataIncomplete;
  };
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (facts.busy.contains(id)) continue;
    for (const fleet::Condition& c : node.status.conditions) {
      const bool drift = c.type == fleet::condition::kDrifted;
      // The end of a maintenance verifies the node anyway, and so does the cure for missing data.
      const bool later =
          c.type == fleet::condition::kNeedsVerification &&
          (node.status.maintenance || std::ranges::any_of(node.status.services, lacks_data));
      if (!is_problem(c, node, facts.fleet.cluster) || later ||
          (drift && facts.awaited.contains(id)))
        continue;
      const std::string_view word = fleet::condition_type(c.type).word;
      out.push_back({.code = word.empty() ? fleet::condition::kFailed : word,
                     .node = &node,
                     .message = c.reason,
                     .since = c.since,
                     .job = c.job});
    }
  }
}

std::string_view check_of_warning(const fleet::Warning& warning) {
  if (warning.fault) return code::kNodeFault;
  if (warning.code == fleet::kDriftedWarning) return fleet::condition::kDrifted;
  const auto* row = std::ranges::find(kChecksOfWarnings, warning.code, &WarningCheck::warning);
  return row == std::end(kChecksOfWarnings) ? "" : row->check;
}

void find_warnings(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (node.status.warnings.empty() || !is_on_duty(facts, node)) continue;
    const bool drift_is_told = has_condition(node.status, fleet::condition::kDrifted) ||
                               facts.fleet.cluster.drift_policy == "never" ||
                               facts.awaited.contains(id);
    for (const fleet::Warning& w : node.status.warnings) {
      const std::string_view check = check_of_warning(w);
      if (check.empty() || (check == fleet::condition::kDrifted && drift_is_told)) continue;
      Finding finding{check, &node, w.service + ": " + w.message, "", w.service};
      add_cure_of_warning(w, finding);
      out.push_back(std::move(finding));
    }
  }
}

void find_certificates(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (!plan::serves(node) || facts.busy.contains(id)) continue;
    for (const auto& [service, status] : node.status.services) {
      const std::string why = certificate_trouble(status, facts.now);
      if (why.empty()) continue;
      out.push_back({code::kCertificateEnds, &node, service + ": " + why, "", service});
      if (status.certificate_ends <= facts.now) out.back().level = Level::kCritical;
      for (const fleet::Warning& w : node.status.warnings) {
        if (w.service == service && w.code == fleet::kAuthorityLostWarning)
          out.back().advice = w.hint;
      }
    }
  }
}

void find_clocks(const Facts& facts, Findings& out) {
  for (const auto& [id, sight] : facts.looked.sights) {
    const auto node = facts.fleet.nodes.find(id);
    if (sight.clock_skew.count() == 0 || node == facts.fleet.nodes.end() ||
        !is_on_duty(facts, node->second))
      continue;
    out.push_back({code::kClockOff, &node->second,
                   std::format("{} is {} {}", node->second.name,
                               format_duration(std::chrono::abs(sight.clock_skew)),
                               sight.clock_skew.count() > 0 ? "ahead" : "behind")});
  }
}

void find_waiting(const Facts& facts, Findings& out) {
  for (const auto& [id, node] : facts.fleet.nodes) {
    if (node.spec.acceptance == fleet::Acceptance::kPending)
      out.push_back({.code = code::kWaiting, .node = &node, .message = "", .since = node.created});
  }
}

}  // namespace clusterctl::health
