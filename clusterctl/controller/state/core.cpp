#include "controller/state/core.h"

#include "controller/state/history.h"
#include "controller/state/open_rotations.h"
#include "controller/state/permission.h"
#include "controller/state/ssh_keys.h"

namespace clusterctl::controller {

Core::Core(Deps deps)
    : deps_(std::move(deps)),
      secret_names_(deps_.variables),
      writer_(deps_.store, deps_.clock, events_, deps_.settings.own_host) {}

std::shared_ptr<const job::Job> Core::job(const std::string& id) const {
  const auto now = state();
  const auto it = now->jobs.find(id);
  return it == now->jobs.end() ? nullptr : it->second;
}

Status Core::commit(Edit& edit, Change change) {
  if (deps_.settings.trial) {
    return fail(Code::kForbidden, "trial",
                "this daemon shows a trial copy of a backup and changes nothing",
                "ask the live controller, or restore the backup without --trial");
  }
  const auto before = state();
  const Caller& caller = edit.caller();
  if (auto ok = Permission(caller, *before->fleet, catalog()).check_change(change); !ok) return ok;
  for (AuditEntry& entry : audit_entries_of(*before, change, caller, audit_log().job_traces()))
    change.audit.push_back(std::move(entry));
  follow_rotations(*state(), catalog(), clock().now(), change);
  const bool changes_keys = change.secrets.contains(kSshKeyRing);
  DerivedConditions& derived = derived_.get(edit);
  const auto pending_key = derived.derive(*state(), catalog(), clock().now(), change);
  change.history = history_of(*state(), change);
  if (change.folds_events) fold_events(change.events);
  const auto ended = Counters::of(*state(), change);
  const bool only_times = !change.confirmed_nodes.empty() && change.nodes.empty();
  if (auto done = writer_.commit(std::move(change)); !done) return done;
  if (changes_keys) tidy_ssh_keys(settings(), *state());
  counters_.add(ended);
  derived.note_commit(pending_key);
  if (!only_times) wakeup_.set(edit);
  return {};
}

}  // namespace clusterctl::controller
