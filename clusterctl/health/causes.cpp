#include "health/causes.h"

#include <algorithm>
#include <format>

#include "fleet/backup/backups.h"
#include "fleet/service_causes.h"

namespace clusterctl::health {
namespace {

// Says whether other members could take a member back that has to join anew.
enum class Others { kAny, kTooFew, kNone };

struct KnownCause {
  std::vector<std::string_view> words;
  Others others = Others::kAny;
  std::string_view advice;
  std::vector<fleet::Remedy> remedies = {};
  bool by_hand = false;
  std::string_view command = {};
};

constexpr std::string_view kClosedPort = "port_closed";
constexpr std::string_view kPlanRecovery = "clusterctl cluster recover --plan";
constexpr std::string_view kReplaceCorrupt =
    "an update replaces each member whose data differs from the majority's, and ends the alarm";

// The first row that fits counts.
const std::vector<KnownCause>& known_causes() {
  using namespace fleet::cause;
  using enum fleet::Remedy;
  // clang-format off
  static const std::vector<KnownCause> kRows{
    {.words = {kBadIdentity}, .others = Others::kNone,
     .advice = "no other manager can take it back. Check its clock; cluster recover renews an expired certificate, and anything else needs a restore",
     .command = kPlanRecovery},
    {.words = {kDataLost, kBadIdentity, kNotMember}, .others = Others::kTooFew,
     .advice = "it cannot join anew without a majority; bring the other members back, or recover from a survivor",
     .command = kPlanRecovery},
    {.words = {kDataLost, kBadIdentity},
     .advice = "an update lets it join anew, with its volumes and labels", .remedies = {kUpdate, kVerify}},
    {.words = {kCorrupt}, .advice = kReplaceCorrupt, .remedies = {kUpdate}},
    {.words = {kCorruptPeer}, .advice = kReplaceCorrupt},
    {.words = {kCorruptDisputed},
     .advice = "start the missing members; if no majority then has the same data, restore a backup as docs/recovery.md says",
     .command = "clusterctl cluster backups"},
    {.words = {kStartFailed},
     .advice = "an update repairs what it needs and starts it", .remedies = {kUpdate, kVerify}},
    {.words = {kStartBlocked},
     .advice = "remove the flag, or stop the program, that keeps it from starting", .remedies = {kUpdate}, .by_hand = true},
    {.words = {kDataDisk},
     .advice = "mount the disk, and restart the service", .remedies = {kUpdate}, .by_hand = true},
    {.words = {kClosedPort},
     .advice = "open the port that verify has named", .remedies = {kVerify}},
    {.words = {kNotReached, kNoMajority},
     .advice = "a verify tries its ports and names a closed one", .remedies = {kVerify, kUpdate}},
    {.words = {"container_start", "ingress"},
     .advice = "no update can mend this; remove the cause, then verify the node", .remedies = {kVerify}},
  };
  // clang-format on
  return kRows;
}

const catalog::Service* scheduler_in(const catalog::Catalog& catalog) {
  const auto found = std::ranges::find_if(catalog.services(), &catalog::Service::schedules);
  return found == catalog.services().end() ? nullptr : &*found;
}

// The engine holds the data of the scheduler. A service that lives in tasks has tools of its own.
std::string owner_of_data(const catalog::Catalog& catalog, const std::string& name) {
  const catalog::Service* service = catalog.service(name);
  if (service && service->disrupts == "node") service = scheduler_in(catalog);
  return service && !service->needs_tasks ? service->name : "";
}

Others other_members(const std::vector<fleet::View>& views, const std::string& service,
                     const fleet::Node& node) {
  const auto view = std::ranges::find(views, service, &fleet::View::service);
  if (view == views.end() || !view->of(node.id)) return Others::kAny;
  const fleet::Count count = view->count();
  if (count.total == 1) return Others::kNone;
  const int others = count.reachable - (view->of(node.id)->reachable ? 1 : 0);
  return others >= fleet::majority(count.total) ? Others::kAny : Others::kTooFew;
}

void advise_restore(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                    const std::string& service, Finding& finding) {
  finding.code = code::kDataLost;
  finding.subject = service;
  const catalog::Service* scheduler = scheduler_in(catalog);
  for (const fleet::Backup* backup : fleet::backups_of(fleet).newest_first()) {
    if (!backup->usable() || backup->cluster_id != fleet.cluster.id || !scheduler ||
        !backup->services.contains(service) || !backup->services.contains(scheduler->name))
      continue;
    finding.advice =
        std::format("return the cluster to {}; later changes are lost, and volumes stay",
                    fleet::describe_backup(*backup));
    finding.command = std::format("clusterctl cluster recover --from-backup {} {} --keep-existing",
                                  backup->id, finding.node->name);
    return;
  }
  finding.advice =
      "this controller has made no backup of it; put the data back, or see docs/recovery.md";
}

void advise_unlock(const fleet::Snapshot& fleet, Finding& finding) {
  const std::string key = finding.item + "_unlock_key";
  finding.by_hand = !fleet.globals.contains(key) && !finding.node->spec.vars.contains(key);
  finding.advice = finding.by_hand
                       ? std::format("set the global variable {} to the unlock key", key)
                       : "unlock it with the stored key";
  finding.remedies.emplace();
  finding.request = {{"kind", "unlock"}};
}

// The usual advice is a demotion, which needs a leader with the data.
void advise_new_copy(const std::vector<fleet::View>& views, Finding& finding) {
  const auto view = std::ranges::find(views, finding.item, &fleet::View::service);
  if (view == views.end() || !check_election(*view, finding.node->name)) return;
  finding.advice = view->members.size() == 1 ? "do not restart it, because only its memory has the "
                                               "data; promote another node, then demote this one"
                                             : "the leader is among them, so another may have the "
                                               "only good copy; see docs/recovery.md";
  finding.command = "clusterctl node ls";
}

bool has_closed_port(const Finding& finding) {
  return std::ranges::any_of(finding.node->status.warnings, [&](const fleet::Warning& w) {
    return w.fault && w.code == kClosedPort && w.service == finding.item;
  });
}

}  // namespace

void explain_cause(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                   const std::vector<fleet::View>& views, std::string cause, Finding& finding) {
  namespace word = fleet::cause;
  if (cause == word::kLocked) return advise_unlock(fleet, finding);
  if (cause == word::kDataIncomplete) return advise_new_copy(views, finding);
  const std::string owner = owner_of_data(catalog, finding.item);
  const Others others = other_members(views, owner, *finding.node);
  if (others == Others::kNone && (cause == word::kDataLost || cause == word::kNotMember)) {
    finding.remedies.emplace();
    return advise_restore(fleet, catalog, owner, finding);
  }
  if (word::is_corruption(cause)) finding.level = Level::kCritical;
  const bool is_cut_off = cause.empty() || cause == word::kNotReached || cause == word::kNoMajority;
  if (is_cut_off && has_closed_port(finding)) cause = kClosedPort;
  for (const KnownCause& row : known_causes()) {
    if (std::ranges::count(row.words, cause) == 0 ||
        (row.others != Others::kAny && row.others != others))
      continue;
    finding.advice = row.advice;
    finding.remedies = row.remedies;
    finding.by_hand = row.by_hand;
    finding.command = row.command;
    return;
  }
}

Findings causes_of_loss(const Finding& lost_majority, const Findings& so_far) {
  Findings out;
  for (const Finding& found : so_far) {
    if (!found.node || found.node != lost_majority.node || found.code == code::kMajorityLost)
      continue;
    Finding cause = found;
    if (found.code == code::kDiskFull) {
      cause.advice = "free some space on the full disk";
      cause.remedies = {fleet::Remedy::kUpdate};
      cause.by_hand = true;
      cause.request = {};  // Without a majority, a prune deletes no image.
    }
    // A member that is only missed says nothing about the cause.
    if (!cause.remedies ||
        (!cause.remedies->empty() && cause.remedies->front() == fleet::Remedy::kVerify))
      continue;
    cause.code = lost_majority.code;
    cause.subject = lost_majority.subject;
    cause.item = lost_majority.item;
    out.push_back(std::move(cause));
  }
  return out;
}

}  // namespace clusterctl::health
