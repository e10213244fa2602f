// The core that all parts of the controller share: the one mutex, the writer, clock, ids, catalog.
// Any thread may call it. Readers get an immutable State and never wait for a commit. All changes
// go through an Edit (edit.h).
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <semaphore>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ids.h"
#include "catalog/catalog.h"
#include "controller/state/change.h"
#include "controller/state/counters.h"
#include "controller/state/derived_conditions.h"
#include "controller/state/edit.h"
#include "controller/state/event_log.h"
#include "controller/state/settings.h"
#include "controller/state/wakeup.h"
#include "controller/state/writer.h"
#include "controller/vars/secrets.h"
#include "fleet/snapshot.h"
#include "job/job.h"
#include "run/runs.h"
#include "store/store.h"

namespace clusterctl::controller {

struct Deps {
  store::Store& store;
  run::Runs& runs;
  const catalog::Catalog& catalog;
  const Clock& clock;
  Ids& ids;
  RoleVariables variables;
  Settings settings;
};

class Core {
 public:
  explicit Core(Deps deps);

  std::shared_ptr<const State> state() const { return writer_.state(); }
  std::shared_ptr<const fleet::Snapshot> fleet() const { return state()->fleet; }
  // Returns the job with exactly this id, or null.
  std::shared_ptr<const job::Job> job(const std::string& id) const;
  // Returns the reason why the store currently refuses writes, if it does.
  std::optional<Error> store_trouble() const { return writer_.trouble(); }

  EventLog& events() { return events_; }
  const EventLog& events() const { return events_; }
  const AuditLog& audit_log() const { return writer_.audit(); }
  const Counters& counters() const { return counters_; }
  Wakeup& wakeup() { return wakeup_; }
  std::counting_semaphore<>& survey_slots() { return survey_slots_; }

  const catalog::Catalog& catalog() const { return deps_.catalog; }
  const Settings& settings() const { return deps_.settings; }
  const RoleVariables& variables() const { return deps_.variables; }
  const SecretNames& secret_names() const { return secret_names_; }
  const Clock& clock() const { return deps_.clock; }
  Ids& ids() const { return deps_.ids; }
  run::Runs& runs() const { return deps_.runs; }
  fs::path run_dir(const std::string& run_id) const { return deps_.runs.dir(run_id); }

  // These functions use the store and therefore need the lock. Writer describes them.
  Status load(Edit&) { return writer_.load(); }
  Result<std::vector<store::Record>> load_records(Edit&, std::string_view prefix) {
    return writer_.load(prefix);
  }
  void probe_store(Edit&) { writer_.probe(); }
  Status scrub_store(Edit&) { return deps_.store.scrub(); }

 private:
  friend class Edit;

  Status commit(Edit& edit, Change change);

  Deps deps_;
  SecretNames secret_names_;
  EventLog events_;
  Counters counters_;
  std::mutex mutex_;  // only an Edit locks it
  Writer writer_;
  Guarded<DerivedConditions> derived_;
  Wakeup wakeup_;
  std::counting_semaphore<> survey_slots_{4};  // Each survey holds one of the API's eight threads.
};

}  // namespace clusterctl::controller
