#include "daemon/record_check.h"

#include "controller/backup/opening.h"
#include "controller/state/journal.h"
#include "controller/state/records.h"
#include "notify/ledger.h"
#include "store/kept_files.h"

namespace clusterctl::daemon {

Result<backup::AgeLock> check_records(store::Store& copy) {
  if (auto holder = store::holder_of_files(copy); !holder) return fail(holder.error());
  if (auto files = store::load_files(copy); !files) return fail(files.error());
  if (auto cursors = notify::StoreLedger(copy, {}).load(); !cursors) return fail(cursors.error());
  const auto records = controller::Journal(copy).open();
  if (!records) return fail(records.error());
  const auto stored = controller::read_records(*records, {});
  if (!stored) return fail(stored.error());
  if (auto ok = controller::check_no_record_is_lost(stored->state); !ok) return fail(ok.error());
  return controller::lock_for(stored->state, Json::object());
}

}  // namespace clusterctl::daemon
