#include "controller/state/records.h"

#include <fmt/format.h>

#include <set>

#include "controller/state/secret_salt.h"
#include "fleet/identity/tombstone.h"
#include "fleet/node_json.h"
#include "job/job_json.h"
#include "job/record_pieces.h"

namespace clusterctl::controller {
namespace {

constexpr std::string_view kKeyPrefix = "keys/";  // Idempotency-Keys

Json cluster_record(const fleet::Cluster& c) {
  return {{"v", 1},
          {"id", c.id},
          {"name", c.name},
          {"accept_policy", c.accept_policy},
          {"max_unavailable", c.max_unavailable},
          {"drift_policy", c.drift_policy},
          {"version", c.version},
          {"term", c.term},
          {"term_holder", c.term_holder}};
}

fleet::Cluster cluster_from(const Json& j) {
  fleet::Cluster c;
  c.id = get_string(j, "id").value_or("");
  c.name = get_string(j, "name").value_or("default");
  c.accept_policy = get_string(j, "accept_policy").value_or("always");
  c.max_unavailable = get_string(j, "max_unavailable").value_or("1");
  c.drift_policy = get_string(j, "drift_policy", "ask").value_or("ask");
  c.version = static_cast<uint64_t>(get_int(j, "version", 1).value_or(1));
  c.term = static_cast<uint64_t>(get_int(j, "term", 1).value_or(1));
  c.term_holder = get_string(j, "term_holder").value_or("");
  return c;
}

Json machines_record(const fleet::Machines& machines) {
  Json list = Json::array();
  for (const fleet::Machine& machine : machines) list.push_back(fleet::to_json(machine));
  return {{"v", 1}, {"machines", std::move(list)}};
}

// The data read so far. Histories, jobs and plans are assembled from several records.
struct Collected {
  Stored out;
  std::shared_ptr<fleet::Snapshot> fleet = std::make_shared<fleet::Snapshot>();
  std::map<std::string, NodeHistory> history;
  std::map<std::string, std::vector<Json>> plans;
  std::map<std::string, Json> job_heads;
  std::map<std::string, std::map<std::string, Json>> job_pieces;
  fleet::Backups backups;
  fleet::Bmcs bmcs;
};

struct Item {
  std::string id;  // the key without its prefix
  Json value;
  uint64_t revision = 0;
};

// Passes the value to `take`, or returns the error.
template <typename T, typename Take>
Status taken(Result<T> read, Take take) {
  if (!read) return fail(read.error());
  take(std::move(*read));
  return {};
}

Status add_job(Collected& r, const Json& record) {
  return taken(job::from_record(record), [&](job::Job job) {
    const std::string id = job.id;
    r.out.state.jobs[id] = std::make_shared<job::Job>(std::move(job));
  });
}

struct RecordKind {
  std::string_view prefix;
  Status (*read)(Collected& r, const Item& item);
};

constexpr RecordKind kRecordKinds[] = {
    {"nodes/",
     [](Collected& r, const Item& item) {
       return taken(fleet::node_from_json(item.value), [&](fleet::Node node) {
         const std::string id = node.id;  // taken before the record is moved away
         r.fleet->nodes.put(id, std::move(node));
       });
     }},
    {"tombstones/",
     [](Collected& r, const Item& item) {
       r.fleet->tombstones[item.id] = fleet::tombstone_from(item.value);
       return Status();
     }},
    {"jobs/",
     [](Collected& r, const Item& item) {
       const size_t slash = item.id.find('/');
       if (slash != std::string::npos) {
         r.job_pieces[item.id.substr(0, slash)][item.id.substr(slash + 1)] = item.value;
       } else if (job::is_head(item.value)) {
         r.job_heads[item.id] = item.value;
       } else {
         return add_job(r, item.value);
       }
       return Status();
     }},
    // A plan consists of plans/<id> and the records below it, in order.
    {"plans/",
     [](Collected& r, const Item& item) {
       r.plans[item.id.substr(0, item.id.find('/'))].push_back(item.value);
       return Status();
     }},
    // The replaced values are stored below the revision and read on demand.
    {kRevisionPrefix,
     [](Collected& r, const Item& item) {
       if (item.id.find('/') != std::string::npos) return Status();
       return taken(revision_from_json(item.value), [&](Revision revision) {
         const uint64_t number = revision.number;
         r.out.state.revisions[number] = std::make_shared<Revision>(std::move(revision));
       });
     }},
    {"events/",
     [](Collected& r, const Item& item) {
       return taken(event_from_json(item.value),
                    [&](Event event) { r.out.events.push_back(std::move(event)); });
     }},
    {"secrets/",
     [](Collected& r, const Item& item) {
       r.out.state.secrets[item.id] = item.value.value("value", Json());
       return Status();
     }},
    {"tokens/",
     [](Collected& r, const Item& item) {
       return taken(access::api_token_from_record(item.value), [&](access::ApiToken token) {
         const std::string id = token.id;
         r.out.state.tokens[id] = std::move(token);
       });
     }},
    {"history/",
     [](Collected& r, const Item& item) {
       return taken(history_from_record(item.value), [&](HistoryEntry entry) {
         const std::string node = entry.node;
         r.history[node].push_back(std::move(entry));
       });
     }},
    {kKeyPrefix,
     [](Collected& r, const Item& item) {
       r.out.keys[item.id] = key_from_record(item.value);
       return Status();
     }},
    {kJoinTokenPrefix,
     [](Collected& r, const Item& item) {
       return taken(join_token_from(item.value), [&](JoinToken token) {
         const std::string id = token.id;
         r.out.state.join_tokens[id] = std::move(token);
       });
     }},
    {kRemovedMachinePrefix,
     [](Collected& r, const Item& item) {
       r.out.state.removed_machines[item.id] = removed_machine_from(item.value);
       return Status();
     }},
    {"backups/",
     [](Collected& r, const Item& item) {
       return taken(fleet::backup_from_record(item.value),
                    [&](fleet::Backup backup) { r.backups.all[item.id] = std::move(backup); });
     }},
    {"bmcs/",
     [](Collected& r, const Item& item) {
       r.bmcs.all[item.id] = fleet::bmc_from_record(item.value);
       return Status();
     }},
    {"machines/",
     [](Collected& r, const Item& item) {
       r.bmcs.machines[item.id] = std::make_shared<fleet::Machines>(
           fleet::read_machines(item.value.value("machines", Json::array()), item.id, Time{}));
       return Status();
     }},
    {"backup_policy",
     [](Collected& r, const Item& item) {
       r.backups.policy = fleet::backup_policy_from(item.value);
       return Status();
     }},
    {"health",
     [](Collected& r, const Item& item) {
       r.out.state.health = std::make_shared<health::Memory>(health::memory_from(item.value));
       return Status();
     }},
    {"globals",
     [](Collected& r, const Item& item) {
       r.fleet->globals = item.value.value("vars", Json::object());
       // Earlier releases stored no number, and showed the store's own after a start.
       r.out.state.globals_revision = static_cast<uint64_t>(
           get_int(item.value, "revision", static_cast<int64_t>(item.revision)).value_or(0));
       return Status();
     }},
    {"cluster",
     [](Collected& r, const Item& item) {
       r.fleet->cluster = cluster_from(item.value);
       return Status();
     }},
};

Status read_record(const store::Record& record, Collected& out) {
  if (record.key.starts_with(kAuditPrefix)) return {};  // AuditLog reads them on demand.
  auto value = parse_json(record.value, "record " + record.key, 64);
  if (!value) return damaged(value.error());
  for (const RecordKind& kind : kRecordKinds) {
    if (record.key.starts_with(kind.prefix))
      return kind.read(out,
                       {record.key.substr(kind.prefix.size()), std::move(*value), record.revision});
  }
  return {};
}

// Writes a plan as several records, and removes those that it no longer needs.
void put_plan(const std::string& id, const std::optional<StoredPlan>& plan, Batch& batch) {
  const std::string key = "plans/" + id;
  const auto records = plan ? to_records(*plan) : std::vector<Json>();
  std::set<std::string> written;
  for (size_t i = 0; i < records.size(); ++i) {
    const std::string part = i == 0 ? key : fmt::format("{}/{:06}", key, i);
    batch.put(part, records[i]);
    written.insert(part);
  }
  if (records.empty()) batch.remove(key);
  for (const std::string& below : batch.journal().keys_below(key + "/")) {
    if (!written.count(below)) batch.remove(below);
  }
}

void put_job(const State& before, const job::Job& job, Batch& batch) {
  const std::string key = "jobs/" + job.id, below = key + "/";
  if (!job::is_stored_in_pieces(job)) {
    batch.put(key, job::to_record(job));
    batch.remove_below(below);
    return;
  }
  // An earlier release has stored every job whole.
  const auto stored = before.jobs.find(job.id);
  const bool has_pieces = stored != before.jobs.end() && batch.journal().has_keys_below(below);
  const job::Pieces pieces = job::to_pieces(job, has_pieces ? stored->second.get() : nullptr);
  batch.put(key, pieces.head);
  batch.set(below, pieces.changed, [](const Json& piece) { return piece; });
}

}  // namespace

Result<Stored> read_records(const std::vector<store::Record>& records, fleet::OwnHost own_host) {
  Collected r;
  r.fleet->own_host = std::move(own_host);
  for (const store::Record& record : records) {
    if (auto done = read_record(record, r); !done) return fail(done.error());
  }
  State& state = r.out.state;
  for (const auto& [name, value] : state.secrets)
    r.fleet->secret_digests[name] = secret_digest(salted(value, state.secrets));
  for (auto& [node, entries] : r.history) state.history.put(node, std::move(entries));
  for (auto& [id, head] : r.job_heads) {
    const auto record = job::join_pieces(std::move(head), std::move(r.job_pieces[id]));
    if (!record) return fail(record.error());
    if (auto done = add_job(r, *record); !done) return fail(done.error());
  }
  for (const auto& [id, parts] : r.plans) {
    auto plan = plan_from_records(parts);
    if (!plan) return fail(plan.error());
    state.plans[id] = std::make_shared<StoredPlan>(std::move(*plan));
  }
  r.fleet->backups = std::make_shared<fleet::Backups>(std::move(r.backups));
  r.fleet->bmcs = std::make_shared<fleet::Bmcs>(std::move(r.bmcs));
  state.fleet = std::move(r.fleet);
  return std::move(r.out);
}

void put_records(const State& before, const Change& change, Batch& batch) {
  const auto record = [](const auto& value) { return to_record(value); };
  for (const auto& [id, node] : change.nodes) batch.put("nodes/" + id, fleet::to_store(node));
  for (const std::string& id : change.removed_nodes) batch.remove("nodes/" + id);
  batch.set("tombstones/", change.tombstones,
            [](const fleet::Tombstone& tombstone) { return fleet::to_json(tombstone); });
  for (const auto& [id, job] : change.jobs) put_job(before, job, batch);
  for (const std::string& id : change.removed_jobs) batch.remove("jobs/" + id);
  if (change.globals) {
    batch.put("globals",
              {{"v", 1}, {"vars", *change.globals}, {"revision", before.globals_revision + 1}});
  }
  if (change.health) batch.put("health", health::to_record(*change.health));
  if (change.cluster) batch.put("cluster", cluster_record(*change.cluster));
  batch.set("secrets/", change.secrets,
            [](const Json& value) { return Json{{"v", 1}, {"value", value}}; });
  batch.set("backups/", change.backups, fleet::backup_record);
  if (change.backup_policy)
    batch.put("backup_policy", fleet::backup_policy_record(*change.backup_policy));
  batch.set("bmcs/", change.bmcs, fleet::bmc_record);
  batch.set("machines/", change.machines, machines_record);
  batch.set("tokens/", change.tokens, record);
  batch.set(kJoinTokenPrefix, change.join_tokens, record);
  batch.set(kRemovedMachinePrefix, change.removed_machines, record);
  for (const auto& [id, plan] : change.plans) put_plan(id, plan, batch);
  batch.set(kKeyPrefix, change.keys, record);
}

}  // namespace clusterctl::controller
