#include "controller/health/look_requests.h"

#include <format>

#include "base/strings.h"
#include "controller/health/under_work.h"
#include "controller/jobs/guard_rules.h"
#include "controller/state/ssh_keys.h"
#include "fleet/words.h"
#include "health/data_alarms.h"
#include "health/finders.h"
#include "look/login.h"
#include "look/merge.h"
#include "look/program.h"
#include "plan/context.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::seconds kAnswerLimit{15}, kLoginLimit{10};

bool is_watched(const fleet::Node& node, const catalog::Catalog& catalog) {
  return plan::role_of(catalog, node) == fleet::Role::kManager ||
         catalog.registry().carried(node.status.applied->capabilities) ||
         std::ranges::any_of(node.status.applied->services, [&](const std::string& name) {
           const catalog::Service* service = catalog.service(name);
           return service && (service->follows ||
                              (service->quorum_members && service->members_by_capability()));
         });
}

std::string login_digest(const fleet::Node& node) {
  const fleet::Ssh& ssh = node.spec.ssh;
  return std::format("{} {} {} {} {} {} {}", node.spec.addr, ssh.user, ssh.port, ssh.host_key,
                     ssh.jump, join(ssh.extra_args, " "), join(node.status.applied->services, " "));
}

Json plain_vars(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                const fleet::Node& node) {
  Json out = Json::object();
  const Json all = plan::effective_vars(fleet, catalog, node, node.status.applied->host_group);
  for (const auto& [name, value] : all.items()) {
    if (secret_references(Json{{name, value}}).empty()) out[name] = value;
  }
  return out;
}

// Lists the commissioned voters, whatever the last reports say of them.
Json peers_of(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
              const fleet::Node& node, const catalog::Service& service) {
  Json out = Json::array();
  for (const auto& [id, other] : fleet.nodes) {
    const auto report = other.status.services.find(service.name);
    if (id == node.id || !plan::serves(other) || report == other.status.services.end()) continue;
    if (report->second.role == "worker" || (!service.members_by_capability() &&
                                            plan::role_of(catalog, other) != fleet::Role::kManager))
      continue;
    out.push_back(
        {{"id", report->second.member_id}, {"name", other.name}, {"addr", other.spec.addr}});
  }
  return out;
}

look::Login login_of_looks(const Core& core) {
  const job::RunDefaults defaults = run_defaults(core.settings(), *core.state());
  return {defaults.user, defaults.private_key, "", defaults.other_keys};
}

Result<std::unique_ptr<look::Session>> open_session(const Core& core, const fleet::Node& node,
                                                    const Json& request, const fs::path& sockets) {
  const Settings& settings = core.settings();
  look::Login login = login_of_looks(core);
  login.python = get_string(request["vars"], "ansible_python_interpreter").value_or("");
  login.sockets = sockets;
  auto ssh = look::ssh_command(node, login, settings.looks);
  if (!ssh) return fail(ssh.error());
  return look::Session::open(std::move(*ssh),
                             settings.looks.program->opening(node.status.applied->services));
}

// At any moment, a deploy may untie a waiting service or bring one that needs guards. So if a job
// works on all managers, they are still asked for the workloads.
bool needs_busy_managers(const State& state, const catalog::Catalog& catalog,
                         const fleet::Looked& looked, const UnderWork& work) {
  if (work.busy.empty() || !looked.workloads) return false;
  const auto may_wait = [](const auto& row) {
    return row.kind == "service" && row.outcome == "waits";
  };
  const auto is_free_manager = [&](const auto& entry) {
    return plan::serves(entry.second) && !work.busy.contains(entry.first) &&
           plan::role_of(catalog, entry.second) == fleet::Role::kManager;
  };
  // Pins follow their data also while guards are off.
  const auto& work_for_guards = looked.workloads->guards;
  const bool guards = work_for_guards && (work_for_guards->needed || guards_mode(state) != "off");
  return (guards || !looked.workloads->risks.empty() ||
          std::ranges::any_of(looked.workloads->reboot, may_wait)) &&
         std::ranges::none_of(state.fleet->nodes, is_free_manager);
}

// Only a look at these members can end a finding of split, left or lost data.
std::set<std::string> members_with_split_data(const fleet::Looked& looked) {
  std::set<std::string> out;
  if (!looked.workloads) return out;
  for (const fleet::DataRisk& risk : looked.workloads->risks) {
    if (risk.kind == fleet::DataRisk::Kind::kSplit || health::is_data_alarm(risk))
      out.insert(risk.members.begin(), risk.members.end());
  }
  return out;
}

}  // namespace

std::vector<look::Target> look_targets(const State& state, const catalog::Catalog& catalog,
                                       const fleet::Looked& looked) {
  const UnderWork work = under_work(state);
  const std::set<std::string> cut = health::in_overlay_trouble(looked);
  const std::set<std::string> split = members_with_split_data(looked);
  const bool keeps_managers = needs_busy_managers(state, catalog, looked, work);
  std::vector<look::Target> out;
  for (const auto& [id, node] : state.fleet->nodes) {
    if (!plan::serves(node)) continue;
    const auto sight = looked.sights.find(id);
    const bool wrong_clock = sight != looked.sights.end() && sight->second.clock_skew.count() != 0;
    const bool troubled = wrong_clock || cut.contains(id) || look::has_quick_finding(node) ||
                          (!split.empty() && split.contains(member_id_of(node, catalog)));
    const bool needed = keeps_managers && plan::role_of(catalog, node) == fleet::Role::kManager;
    const bool busy = work.busy.contains(id);
    // The other login makes the end of the job start a new session at once.
    out.push_back({id, login_digest(node) + (busy && needed ? " busy" : ""),
                   is_watched(node, catalog), troubled,
                   node.status.presence == fleet::Presence::kDisappeared, busy && !needed});
  }
  return out;
}

std::chrono::seconds allowed_age(const fleet::Node& node, const catalog::Catalog& catalog,
                                 const fleet::Looked& looked) {
  return is_watched(node, catalog) ? fleet::kManagersAge : health::allowed_age_of_workers(looked);
}

std::string scheduler_on(const fleet::Node& node, const catalog::Catalog& catalog) {
  for (const std::string& name : node.status.applied->services) {
    const catalog::Service* service = catalog.service(name);
    if (service && service->schedules) return name;
  }
  return "";
}

std::string member_id_of(const fleet::Node& node, const catalog::Catalog& catalog) {
  const auto report = node.status.services.find(scheduler_on(node, catalog));
  return report == node.status.services.end() ? "" : report->second.member_id;
}

look::Members scheduler_members(const fleet::Snapshot& fleet, const catalog::Catalog& catalog) {
  look::Members out;
  for (const auto& [id, node] : fleet.nodes) {
    if (node.status.applied) out[member_id_of(node, catalog)] = {id, node.name, node.spec.addr};
  }
  out.erase("");
  return out;
}

Json look_request(const fleet::Snapshot& fleet, const catalog::Catalog& catalog,
                  const fleet::Node& node) {
  Json out{{"v", 1},
           {"name", node.name},
           {"role", fleet::word(plan::role_of(catalog, node).value_or(fleet::Role::kWorker))},
           {"address", node.spec.addr},
           {"availability", fleet::word(plan::last_availability(node))},
           {"services", node.status.applied->services},
           {"recorded", Json::object()},
           {"peers", Json::object()},
           {"vars", plain_vars(fleet, catalog, node)}};
  for (const auto& [name, status] : node.status.services) {
    if (!status.member_id.empty()) out["recorded"][name] = status.member_id;
    const catalog::Service* service = catalog.service(name);
    if (service && service->quorum_members)
      out["peers"][name] = peers_of(fleet, catalog, node, *service);
  }
  return out;
}

std::vector<look::OverlayPeer> ask_for_overlay(const State& state, const catalog::Catalog& catalog,
                                               const fleet::Looked& looked, const std::string& id,
                                               Json& request) {
  const UnderWork work = under_work(state);
  std::set<std::string> usable;
  for (const auto& [other, node] : state.fleet->nodes) {
    if (!work.busy.contains(other) && health::takes_traffic(node, catalog, looked))
      usable.insert(usable.end(), other);
  }
  std::vector<look::OverlayPeer> peers = look::overlay_peers(*looked.overlay, id, usable);
  Json& list = request["overlay"] = Json::array();
  for (const look::OverlayPeer& peer : peers)
    list.push_back({{"network", peer.network}, {"address", peer.address}});
  return peers;
}

fs::path sockets_for_look(const Core& core, const fleet::Node& node) {
  return core.runs().find_login(node.id, look::identity_of(node, login_of_looks(core)));
}

Result<look::Answer> ask_node(const Core& core, const fleet::Node& node, const Json& request,
                              std::unique_ptr<look::Session>& session, const std::stop_token& stop,
                              const fs::path& sockets) {
  const Time asked = core.clock().now();
  const auto limit = session ? kAnswerLimit : kAnswerLimit + kLoginLimit;
  if (!session) {
    auto opened = open_session(core, node, request, sockets);
    if (!opened) return fail(opened.error());
    session = std::move(*opened);
  }
  const auto text = session->ask(dump_json(request), limit, stop);
  auto answer = text ? look::decode_answer(*text, asked, core.clock().now()) : fail(text.error());
  if (!answer) session.reset();
  return answer;
}

Result<Json> disk_usage(Core& core, const std::string& node_ref) {
  const auto fleet = core.fleet();
  const auto found = fleet->find(node_ref);
  if (!found) return fail(found.error());
  const fleet::Node& node = **found;
  const auto cannot = [&](std::string_view why, std::string hint) {
    return fail(Code::kConflict, "look_failed",
                std::format("the disks of {} cannot be examined: {}", node.name, why),
                std::move(hint));
  };
  const std::string by_hand = "run df -h and docker system df on the node";
  if (!node.status.applied) return cannot("it is not commissioned", by_hand);
  if (core.settings().trial) return cannot("a trial of a backup contacts no node", by_hand);
  if (!core.settings().looks.program) return cannot("the playbooks have no folder look", by_hand);
  if (!core.survey_slots().try_acquire())
    return cannot("too many other requests are looking at nodes", "try again in a moment");
  Json request = look_request(*fleet, core.catalog(), node);
  request["usage"] = true;
  std::unique_ptr<look::Session> session;
  auto answer = ask_node(core, node, request, session, {});
  if (session) session->log_out();
  core.survey_slots().release();
  if (!answer) return cannot(answer.error().message, by_hand);
  if (!answer->usage.is_object()) return cannot("the node has not reported them", by_hand);
  answer->usage["node"] = node.name;
  return std::move(answer->usage);
}

}  // namespace clusterctl::controller
