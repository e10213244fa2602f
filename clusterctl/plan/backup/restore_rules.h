// These functions say who takes part in a restore, when it is refused, and what its plan tells.
// They are internal to this room, and pure.
#pragma once

#include <set>
#include <string>

#include "fleet/backup/backups.h"
#include "plan/context.h"

namespace clusterctl::plan {

struct RestoreParties {
  const fleet::Backup* backup = nullptr;
  NodeList fresh;    // These named machines become managers.
  NodeList serving;  // An earlier try has made these named machines managers.
  NodeList lost;     // These managers are given up.
  NodeList workers;  // These are brought to the new managers.
  NodeList absent;   // These workers cannot be reached.
  // The only manager, if it has lost its data and is restored where it is. It is among `fresh`.
  const Node* reused = nullptr;

  // Returns false if the data is back already, and the job only finishes an earlier try.
  bool restores() const { return serving.empty(); }
};

RestoreParties find_restore_parties(const Context& context, fleet::Problems& problems);
void check_restore(const Context& context, const RestoreParties& parties,
                   fleet::Problems& problems);
void check_backup_is_ours(const Context& context, const fleet::Backup& backup,
                          fleet::Problems& problems);
// Adds the refusal of the commission that is part of a restore.
void add_refusal(const Error& refusal, fleet::Problems& problems);

// Sets the title, and adds notes and warnings. `left_out` names services that are not restored.
void explain_restore(const Context& context, const RestoreParties& parties,
                     const std::set<std::string>& left_out, Plan& plan);

}  // namespace clusterctl::plan
