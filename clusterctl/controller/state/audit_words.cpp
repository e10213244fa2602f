#include "controller/state/audit_words.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/json_fields.h"
#include "base/strings.h"
#include "controller/state/change.h"
#include "fleet/backup/policy.h"
#include "fleet/node_json.h"
#include "fleet/patch_policy.h"
#include "plan/kinds.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kToldParts = 40, kLongestToldValue = 100;

// A job that is queued has its kind as the act, whatever its route.
constexpr std::pair<std::string_view, std::string_view> kActs[] = {
    {"POST /v1/nodes", "node-add"},
    {"PATCH /v1/nodes/{n}", "node-change"},
    {"DELETE /v1/nodes/{n}", "node-remove"},
    {"POST /v1/nodes/{n}/accept", "node-accept"},
    {"POST /v1/nodes/{n}/reject", "node-reject"},
    {"POST /v1/nodes/{n}/forget-hostkey", "node-forget-hostkey"},
    {"POST /v1/nodes/{n}/confirm-hardware", "node-confirm-hardware"},
    {"POST /v1/nodes/{n}/rename", "node-rename"},
    {"POST /v1/discoveries", "discover"},
    {"POST /discover/nodes", "discover"},
    {"POST /v1/adoptions", "adopt-look"},
    {"POST /v1/monitor/event", "monitor-report"},
    {"POST /monitor/event", "monitor-report"},
    {"POST /v1/join", "join"},
    {"POST /v1/join/leave", "leave"},
    {"POST /v1/jobs", "job-start"},
    {"POST /commission/nodes", "commission"},
    {"POST /commission/node/{name}", "commission"},
    {"POST /decommission/nodes", "decommission"},
    {"POST /decommission/node/{name}", "decommission"},
    {"POST /update/nodes", "update"},
    {"POST /update/node/{name}", "update"},
    {"POST /v1/jobs/{id}/cancel", "job-cancel"},
    {"POST /v1/jobs/{id}/pause", "job-pause"},
    {"POST /v1/jobs/{id}/resume", "job-resume"},
    {"POST /v1/jobs/{id}/retry", "job-retry"},
    {"POST /v1/plans", "plan"},
    {"POST /v1/plans/{id}/apply", "apply"},
    {"POST /v1/inventory/import", "import"},
    {"PUT /v1/globals", "global-set"},
    {"PATCH /v1/globals", "global-set"},
    {"POST /globals", "global-set"},
    {"POST /config", "global-set"},
    {"PATCH /v1/cluster", "cluster-update"},
    {"PATCH /v1/patch-policy", "patch-policy"},
    {"PUT /v1/health/mutes/{code}", "mute"},
    {"DELETE /v1/health/mutes/{code}", "unmute"},
    {"PUT /v1/health/dismissals/{code}", "warning-dismiss"},
    {"DELETE /v1/health/dismissals/{code}", "warning-show"},
    {"POST /v1/notifications/test", "notification-test"},
    {"POST /v1/bmcs", "bmc-add"},
    {"PATCH /v1/bmcs/{name}", "bmc-update"},
    {"DELETE /v1/bmcs/{name}", "bmc-remove"},
    {"POST /v1/registry-login", "registry-login"},
    {"POST /v1/tokens", "token-create"},
    {"POST /v1/tokens/{t}/confirm", "token-confirm"},
    {"DELETE /v1/tokens/{t}", "token-revoke"},
    {"POST /v1/join-tokens", "join-token-create"},
    {"DELETE /v1/join-tokens/{id}", "join-token-revoke"},
    {"POST /v1/sealing-key/rotate", "rotate-sealing-key"},
    {"PATCH /v1/backups/policy", "backup-policy"},
    {"POST /v1/backups/expire", "backup-expire"},
    {"POST /v1/backups/copy", "backup-copy"},
    {"POST /v1/backups/{b}/retrieve", "backup-retrieve"},
    {"GET /v1/backups/controller/archive", "backup-fetch"},
    {"DELETE /v1/backups/{b}", "backup-remove"},
    {"POST /v1/backups/{b}/check", "backup-check"},
    {"GET /v1/backups/{b}/archive", "backup-fetch"},
    {"POST /v1/controllers/enable", "controller-enable"},
    {"POST /v1/controllers/disable", "controller-disable"},
    {"POST /v1/controllers/tokens", "controller-token"},
    {"POST /v1/controllers/join", "controller-join"},
    {"POST /v1/controllers/step-down", "controller-step-down"},
    {"DELETE /v1/controllers/{name}", "controller-remove"},
};

// The other parts say more than these events do.
constexpr std::string_view kToldEvents[] = {"job.queued", "globals.updated", "node.updated",
                                            "node.added"};

// Adds a part such as "labels.rack: a → b" for each difference of two objects.
void add_differences(const std::string& path, const Json& before, const Json& after,
                     std::vector<std::string>& parts) {
  std::set<std::string> keys;
  for (const Json* side : {&before, &after}) {
    if (!side->is_object()) continue;
    for (const auto& item : side->items()) keys.insert(item.key());
  }
  const auto member = [](const Json& object, const std::string& key) {
    return object.contains(key) ? object[key] : Json();
  };
  for (const std::string& key : keys) {
    const Json was = member(before, key), is = member(after, key);
    if (was == is) continue;
    const bool is_variable = path.ends_with("vars.");
    if (!is_variable && is.is_object()) {
      add_differences(path + key + ".", was, is, parts);
    } else if (is.is_null()) {
      parts.push_back(path + key + " removed");
    } else if (is_variable || key == "host_key" || key == "authority" ||
               plain_text(is).size() > kLongestToldValue) {
      parts.push_back(path + key + (was.is_null() ? " set" : " changed"));
    } else {
      const std::string old = was.is_null() ? "" : plain_text(was);
      parts.push_back(
          std::format("{}{}: {}{}{}", path, key, old, old.empty() ? "" : " → ", plain_text(is)));
    }
  }
}

Json settings_of(const fleet::Cluster& cluster) {
  return {{"name", cluster.shown_name()},
          {"accept_policy", cluster.accept_policy},
          {"max_unavailable", cluster.max_unavailable},
          {"drift_policy", cluster.drift_policy},
          {"guards", cluster.guards_word()}};
}

// A setting that is not in use is left out.
Json settings_of(const fleet::Bmc& bmc) {
  const fleet::BmcConnection& c = bmc.connection;
  Json out{{"url", c.url}, {"user", bmc.user}};
  if (!c.fingerprint.empty()) out["fingerprint"] = c.fingerprint;
  if (!c.ca.empty()) out["authority"] = c.ca;
  if (c.old_tls) out["old_tls"] = true;
  if (c.cipher_suite > 0) out["cipher_suite"] = c.cipher_suite;
  return out;
}

Json settings_of(const fleet::BackupPolicy& policy) {
  Json out = encode_record(policy);
  out.erase("copy");
  return out;
}

void add_differences_of_bmcs(const fleet::Snapshot& fleet, const Change& change,
                             std::vector<std::string>& parts) {
  for (const auto& [name, bmc] : change.bmcs) {
    if (!bmc) continue;
    const auto old = fleet::find_bmc(fleet, name);
    add_differences("", old ? settings_of(**old) : Json::object(), settings_of(*bmc), parts);
    if (old && change.secrets.contains(fleet::password_secret(name)))
      parts.emplace_back("password changed");
  }
}

void add_differences_of_records(const fleet::Snapshot& fleet, const Change& change,
                                std::vector<std::string>& parts) {
  if (change.globals) add_differences("vars.", fleet.globals, *change.globals, parts);
  if (change.cluster)
    add_differences("", settings_of(fleet.cluster), settings_of(*change.cluster), parts);
  if (change.patch_policy) {
    add_differences("", patch_settings(fleet::patch_policy_of(fleet)),
                    patch_settings(*change.patch_policy), parts);
  }
  if (change.backup_policy) {
    add_differences("", settings_of(fleet::backups_of(fleet).policy),
                    settings_of(*change.backup_policy), parts);
    if (change.secrets.contains(fleet::kDestinationSecret))
      parts.emplace_back("secret key changed");
  }
  for (const auto& [id, node] : change.nodes) {
    if (parts.size() >= kToldParts) break;
    const auto old = fleet.nodes.find(id);
    const bool is_new = old == fleet.nodes.end();
    const std::string path = change.nodes.size() > 1 ? node.name + "." : "";
    if (!is_new && old->second.name != node.name)
      parts.push_back(std::format("rename {} to {}", old->second.name, node.name));
    add_differences(path, fleet::to_json(is_new ? fleet::NodeSpec() : old->second.spec),
                    fleet::to_json(node.spec), parts);
  }
}

}  // namespace

std::string act_of_route(const std::string& route) {
  const auto* row = std::ranges::find(kActs, route, [](const auto& one) { return one.first; });
  if (row != std::end(kActs)) return std::string(row->second);
  return route.starts_with("GET ") || route.starts_with("HEAD ") ? "read" : "request";
}

const std::vector<std::string>& audit_acts() {
  static const std::vector<std::string> kWords = [] {
    std::set<std::string> all{"read", "request", "state-restore"};
    all.insert(plan::kind_names().begin(), plan::kind_names().end());
    for (const auto& [route, word] : kActs) all.emplace(word);
    return std::vector<std::string>(all.begin(), all.end());
  }();
  return kWords;
}

std::string job_with_options(const job::Job& job) {
  Json request = plan::to_json(job.request);
  for (const char* told : {"kind", "nodes", "reason"}) request.erase(told);
  std::vector<std::string> options;
  for (const auto& [key, value] : request.items()) {
    std::vector<std::string> words;
    for (const auto& item : value.items())
      words.push_back(value.is_object() ? item.key() : plain_text(item.value()));
    options.push_back(value.is_boolean() ? key : key + "=" + join(words, ","));
  }
  if (!job.continuation.continues.empty())
    options.push_back("continues=" + job.continuation.continues);
  return options.empty() ? job.title : std::format("{} ({})", job.title, join(options, " "));
}

std::string change_in_words(const State& before, const Change& change) {
  std::vector<std::string> parts;
  if (!change.what.empty()) parts.push_back(change.what);
  for (const auto& [id, plan] : change.plans) {
    if (plan) parts.push_back(plan->applied ? "plan " + id : "plan " + id + ": " + plan->title);
  }
  add_differences_of_records(*before.fleet, change, parts);
  const bool has_title = !parts.empty();
  for (const Event& event : change.events) {
    const bool repeats =
        has_title && (event.type == "cluster.updated" || event.type == "node.renamed");
    if (parts.size() >= kToldParts) break;
    if (repeats || std::ranges::count(kToldEvents, event.type) > 0) continue;
    if (!event.message.empty() && !contains(parts, event.message)) parts.push_back(event.message);
  }
  add_differences_of_bmcs(*before.fleet, change, parts);
  return join(parts, "; ");
}

}  // namespace clusterctl::controller
