#include "controller/nodes/discoveries.h"

#include <algorithm>
#include <format>

#include "base/time.h"
#include "controller/nodes/discovery_records.h"
#include "controller/nodes/discovery_scan.h"
#include "controller/nodes/node_records.h"
#include "controller/state/core.h"
#include "controller/state/ssh_keys.h"
#include "fleet/input_checks.h"

namespace clusterctl::controller {
namespace {

constexpr std::ptrdiff_t kMaxRunningDiscoveries = 4;
constexpr size_t kKeptDiscoveries = 32;

}  // namespace

Result<Json> Discoveries::start(const Json& body, const Caller& caller) {
  auto request = parse_discovery(with_stored_names(core_, body), core_.catalog(), *core_.fleet());
  if (!request) return fail(request.error());
  if (ssh_public_key(core_.settings(), *core_.state()).empty()) {
    return fail(Code::kConflict, "no_ssh_key", "the controller has no SSH key to log in with",
                "set ssh.private_key in the daemon's configuration and restart it");
  }
  if (core_.settings().trial) {
    return fail(Code::kForbidden, "trial",
                "this daemon only shows a backup, and contacts no machine",
                "use the real controller");
  }
  Json view{{"addresses", request->contacts.size()}};
  if (request->dry_run) return view;
  MutexLock lock(mutex_);
  const auto runs = [](const Entry& entry) { return entry.view["state"] == "running"; };
  if (stop_.stop_requested() || std::ranges::count_if(entries_, runs) >= kMaxRunningDiscoveries) {
    return fail(Code::kTooMany, "too_many",
                std::format("{} discoveries are running already", kMaxRunningDiscoveries),
                "try again when one has ended");
  }
  if (entries_.size() >= kKeptDiscoveries) entries_.erase(std::ranges::find_if_not(entries_, runs));
  const std::string id = core_.ids().ulid();
  view.update({{"id", id},
               {"state", "running"},
               {"started", format_time(core_.clock().now())},
               {"machines", Json::array()},
               {"silent", Json::array()}});
  entries_.push_back({view, std::jthread([this, id, wanted = std::move(*request), caller] {
                        run(id, wanted, caller);
                      })});
  return view;
}

void Discoveries::run(const std::string& id, const DiscoveryRequest& request,
                      const Caller& caller) {
  const auto fleet = core_.fleet();
  Settings settings = core_.settings();
  settings.run_defaults = run_defaults(core_.settings(), *core_.state());
  auto sights = scan_contacts(request.contacts, settings, *fleet, stop_.get_token());
  if (stop_.stop_requested()) return;
  Json result = record_sights(core_, std::move(sights), caller);
  result["state"] = "ended";
  MutexLock lock(mutex_);
  if (Entry* entry = find(id)) entry->view.update(result);
  ended_.notify_all();
}

Discoveries::Entry* Discoveries::find(const std::string& id) {
  const auto entry =
      std::ranges::find_if(entries_, [&id](const Entry& one) { return one.view["id"] == id; });
  return entry == entries_.end() ? nullptr : &*entry;
}

Result<Json> Discoveries::get(const std::string& id, std::chrono::seconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  MutexLock lock(mutex_);
  while (const Entry* entry = find(id)) {
    if (entry->view["state"] != "running" || std::chrono::steady_clock::now() >= deadline)
      return entry->view;
    ended_.wait_until(mutex_, deadline);
  }
  return fail(
      Code::kNotFound, "no_such_discovery",
      std::format("there is no discovery {}", fleet::shown(id)),
      std::format("the daemon keeps the last {} until it restarts; it is safe to repeat one",
                  kKeptDiscoveries));
}

void Discoveries::stop() {
  std::list<Entry> ending;  // Its threads are joined after the lock is released.
  MutexLock lock(mutex_);
  stop_.request_stop();
  ending.swap(entries_);
  ended_.notify_all();
}

}  // namespace clusterctl::controller
