#include "daemon/record_check.h"

#include "controller/state/journal.h"
#include "controller/state/records.h"
#include "notify/ledger.h"
#include "store/kept_files.h"

namespace clusterctl::daemon {

Status check_records(store::Store& copy) {
  if (auto holder = store::holder_of_files(copy); !holder) return fail(holder.error());
  if (auto files = store::load_files(copy); !files) return fail(files.error());
  if (auto cursors = notify::StoreLedger(copy, {}).load(); !cursors) return fail(cursors.error());
  const auto records = controller::Journal(copy).open();
  if (!records) return fail(records.error());
  const auto stored = controller::read_records(*records, {});
  if (!stored) return fail(stored.error());
  return controller::check_no_record_is_lost(stored->state);
}

}  // namespace clusterctl::daemon
