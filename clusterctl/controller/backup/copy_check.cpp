#include "controller/backup/copy_check.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "controller/backup/copies.h"
#include "controller/backup/copy_folder.h"
#include "fleet/backup/sets.h"

namespace clusterctl::controller {
namespace {

class CopyChecker {
 public:
  CopyChecker(Core& core, backup::Destination& there, fleet::BackupPolicy policy)
      : core_(core), policy_(std::move(policy)), folder_(core, there, policy_.to) {}

  CheckedCopy check(const fleet::BackupSet& set) {
    if (auto ok = folder_.list(policy_.copy); !ok) return {"unread", ok.error().line(), set.id};
    folder_.update(policy_.copy);
    out_ = {"ok", "", set.id};
    if (auto ok = check_may_copy(policy_); !ok) out_.problem = ok.error().message;
    for (const SetFile& file : archives_of_set(core_, set)) check_file(file);
    store(set);
    return out_;
  }

 private:
  void check_file(const SetFile& file) {
    if (file.sha256.empty() && folder_.files().contains(file.name)) {
      if (out_.problem.empty())
        out_.problem = file.name + " is from an earlier release, so only a restore can test it";
      return;
    }
    auto intact = folder_.is_intact(file);
    if (intact && !*intact) {
      events_.push_back(describe_bad_copy(file.name, policy_.to));
      if (check_may_copy(policy_) && is_intact_here(file) && folder_.put(file))
        intact = folder_.is_intact(file);
      if (out_.state == "ok") out_ = {"replaced", events_.back(), out_.set};
      if (intact && !*intact) out_ = {"damaged", events_.back(), out_.set};
    }
    if (intact) verdicts_[file.id] = *intact;
    if (!intact && out_.state != "damaged") out_ = {"unread", intact.error().line(), out_.set};
  }

  // The answer is right even if it cannot be stored.
  void store(const fleet::BackupSet& set) const {
    const bool newest = set.id == policy_.copy.newest.id;
    const bool whole = out_.state == "ok" || out_.state == "replaced";
    // The keeper makes a new set, or reports why it cannot.
    const bool asks = !policy_.copy.foreign.empty() ||
                      (newest && (!whole || !is_intact_here(archives_of_set(core_, set).back())));
    (void)update_copy_progress(core_, policy_.to, [&](fleet::CopyProgress& copy, Change& change) {
      for (const auto& [id, intact] : verdicts_) fleet::note_state_of_copy(copy, id, intact);
      for (const std::string& event : events_) change.add_event("backup.damaged", "", "", event);
      if (whole && set.id == copy.newest.id) copy.read_back = core_.clock().now();
      if (asks) ++copy.asked;
    });
  }

  Core& core_;
  fleet::BackupPolicy policy_;
  CopyFolder folder_;
  CheckedCopy out_;
  std::map<std::string, bool> verdicts_;
  std::vector<std::string> events_;
};

}  // namespace

CheckedCopy check_copy(Core& core, const std::string& id) {
  const auto state = core.state();
  const fleet::BackupPolicy& policy = fleet::backups_of(*state->fleet).policy;
  if (policy.to.url.empty() || core.settings().trial) return {"none"};
  const std::vector<fleet::BackupSet>& sets = policy.copy.written;
  const auto set = std::find_if(sets.rbegin(), sets.rend(), [&](const fleet::BackupSet& one) {
    return one.copied && contains(one.cluster_backups, id);
  });
  if (set == sets.rend()) return {"none", std::format("it is not copied to {}", policy.to.url)};
  const auto there =
      backup::open_destination(destination_settings(core, policy.to, destination_secret(*state)));
  if (!there) return {"unread", there.error().line(), set->id};
  return CopyChecker(core, **there, policy).check(*set);
}

}  // namespace clusterctl::controller
