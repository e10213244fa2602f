#include "daemon/controllers_handler.h"

#include <format>
#include <thread>

#include "backup/contents.h"
#include "base/strings.h"
#include "base/time.h"
#include "controller/state/core.h"
#include "daemon/own_report.h"
#include "lead/admission.h"
#include "lead/etcd_version.h"
#include "lead/own_disk.h"

namespace clusterctl::daemon {
namespace {

using lead::Order;

// A standby that has missed this much finds the rest when it compares all files.
constexpr std::chrono::minutes kRecentJob{2};

// Returns the configuration and the files that it names, except the machine's own certificate.
Result<Json> configuration_for_standby(const DaemonConfig& config) {
  const auto text = config.file.empty() ? Result<std::string>("") : read_file(config.file);
  auto parsed = text ? backup::parse_config(*text, config.file) : fail(text.error());
  if (!parsed) return parsed;
  Json files = Json::object();
  for (const backup::NamedFile& file : backup::named_files(*parsed)) {
    if (file.setting.starts_with("tls.")) continue;
    if (auto content = read_file(file.path)) files[file.setting] = std::move(*content);
    for (const char* suffix : backup::kKeySuffixes) {
      if (auto more = read_file(file.path.string() + suffix))
        files[file.setting + suffix] = std::move(*more);
    }
  }
  return Json{{"config", *text}, {"files", std::move(files)}};
}

void offer_files_of(const Json& vars, const controller::Core& core, const controller::State& state,
                    lead::Offer& offer) {
  for (const auto& [name, given] : vars.items()) {
    const auto types = core.variables().types.find(name);
    const auto names_file = [](const controller::VariableType& t) { return !t.not_in.empty(); };
    if (types == core.variables().types.end() || !std::ranges::any_of(types->second, names_file))
      continue;
    const auto secret = state.secrets.find(controller::secret_reference(given).value_or(""));
    const bool is_secret = secret != state.secrets.end();
    const Json& value = is_secret ? secret->second : given;
    for (const Json& path : value.is_array() ? value : Json::array({value})) {
      if (path.is_string()) lead::offer_named(offer, name, path.get<std::string>(), is_secret);
    }
  }
}

}  // namespace

Json ControllersHandler::view() const {
  Json out{{"group", false},
           {"self", ""},
           {"leader", ""},
           {"majority", true},
           {"controllers", Json::array()}};
  if (group_) {
    lead::Roster roster = group_->roster();
    if (controller_) roster.leader = roster.self;
    if (!controller_ && roster.leader == roster.self) roster.leader.clear();
    out = lead::roster_view(roster);
    out["removed"] = roster.removed;
    if (roster.removed) out["controllers"].clear();  // It hears nothing of the others any more.
    const lead::Entry* leader = roster.find(roster.leader);
    out["term"] = leader && leader->report ? leader->report->term : 0;
  }
  if (controller_) out["term"] = controller_->core().fleet()->cluster.term;
  const auto order = orders_.pending();
  out["stepping_down"] = order && order->kind == Order::Kind::kStepDown;
  if (std::string failure = orders_.failure(); !failure.empty()) out["failure"] = failure;
  return out;
}

Status ControllersHandler::check_group() const {
  if (group_) return {};
  return fail(Code::kConflict, "no_group", "this is a single controller",
              "clusterctl controller enable makes it the first of a group");
}

// The change itself is no record of the controller, so it stands even if this commit fails.
void ControllersHandler::note(const Caller& caller, const std::string& message) const {
  if (!controller_) return;
  controller::Edit edit(controller_->core(), caller);
  edit.change.add_event("cluster.updated", "", "",
                        caller.is_person() ? message + " by " + caller.name() : message);
  (void)edit.commit();
}

Status ControllersHandler::enable(const Json& request, const Caller& caller) {
  const DaemonConfig& config = setup_.config;
  if (setup_.trial) {
    return fail(Code::kForbidden, "trial", "a trial copy of a backup cannot found a group",
                "restore the backup without --trial");
  }
  if (group_) {
    return fail(Code::kConflict, "in_group", "this controller already belongs to a group",
                "clusterctl controller token prints the line that adds another");
  }
  if (!config.tcp_tls) {
    return fail(Code::kRefused, "no_tls", "other controllers could not reach this one by TLS",
                "set listen.tcp to 0.0.0.0:9007 in the configuration, and restart the daemon");
  }
  if (keys_->ids().empty()) {
    return fail(Code::kRefused, "no_sealing_key",
                "this controller has no sealing key, so etcd would hold its secrets in clear",
                "clusterctl health says how to give it one");
  }
  auto contact = lead::member_address_from(request, default_contact(config));
  if (!contact) return fail(contact.error());
  if (auto etcd = lead::find_etcd(); !etcd) return fail(etcd.error());
  if (auto ok = lead::check_room_for_etcd(config.state_dir); !ok) return ok;
  if (auto ok = lead::check_ports(*contact); !ok && !orders_.pending()) return ok;
  note(caller, "a group of controllers was requested");
  return orders_.place({Order::Kind::kEnable, std::move(*contact)});
}

Status ControllersHandler::step_down(const Caller& caller) {
  if (auto ok = check_group(); !ok) return ok;
  if (auto ok = group_->refresh(); !ok) return ok;
  const lead::Roster roster = group_->roster();
  if (roster.ready_standbys().empty()) {
    return fail(Code::kConflict, "no_standby", "no standby is ready to take over",
                "clusterctl controller ls says why");
  }
  note(caller, std::format("the controller {} was told to step down", roster.self));
  return orders_.place({Order::Kind::kStepDown});
}

Status ControllersHandler::disable(bool force, const Caller& caller) {
  if (auto ok = check_group(); !ok) return ok;
  const bool answers = group_->refresh().has_value();
  const lead::Roster roster = group_->roster();
  if (roster.removed) return fail(lead::removed_error(roster.self));
  if (!answers && !roster.majority && !controller_ && force)
    return orders_.place({Order::Kind::kRescue, {}, caller.name()});
  if (!answers && !roster.etcd_trouble.empty())
    return fail(Code::kUnavailable, "no_majority", roster.etcd_trouble, roster.etcd_hint);
  if (!answers) {
    return fail(Code::kUnavailable, "no_majority", "the other controllers do not answer",
                "if they are lost for good, wait ten seconds and repeat this with --force");
  }
  std::vector<std::string> others;
  for (const lead::Entry& entry : roster.entries) {
    if (entry.contact.name != roster.self) others.push_back(entry.contact.name);
  }
  if (!others.empty()) {
    return fail(Code::kConflict, "not_last",
                "the group has its majority, and still includes " + join(others, ", "),
                "remove all but the leader with clusterctl controller rm, and disable it then");
  }
  note(caller, "the end of the group of controllers was requested");
  return orders_.place({Order::Kind::kDisable});
}

Result<Json> ControllersHandler::make_token(std::chrono::seconds ttl, const Caller& caller) {
  if (auto ok = check_group(); !ok) return fail(ok.error());
  const Time now = setup_.clock.now();
  const auto token = lead::make_token(*group_, now, ttl);
  if (!token) return fail(token.error());
  note(caller, "a token for controllers was made");
  const lead::Report own = group_->report();
  return Json{{"token", *token},
              {"expires", format_time(now + ttl)},
              {"url", own.url},
              {"fingerprint", own.fingerprint}};
}

// A stranger does not learn whether this is a group.
Status ControllersHandler::check_token(const std::string& token) {
  if (group_) return lead::check_token(*group_, token, setup_.clock.now());
  return fail(lead::wrong_token_error());
}

Result<Json> ControllersHandler::admit(const std::string& token, const Json& request,
                                       const controller::Trace& trace) {
  const std::string from = trace.from == controller::Trace::kSocket ? "" : trace.from;
  const auto contact = lead::member_address_from(request, {"", "", from});
  const auto version = get_string(request, "version", CLUSTERCTL_VERSION);
  if (!contact || !version) return fail(contact ? version.error() : contact.error());
  if (*version != CLUSTERCTL_VERSION) {
    return fail(Code::kConflict, "controllers_differ",
                std::format("the leader has version {}, and this machine {}", CLUSTERCTL_VERSION,
                            truncate_utf8(one_line(*version), 40)),
                "install the leader's version of clusterctl first");
  }
  const auto etcd = get_string(request, "etcd_version");
  if (!etcd) return fail(etcd.error());
  if (auto ok = lead::check_etcd_version(*etcd, group_->roster().oldest_etcd()); !ok)
    return fail(ok.error());
  auto out = configuration_for_standby(setup_.config);
  if (!out) return out;
  auto invitation = lead::admit(*group_, token, *contact, setup_.clock.now());
  if (!invitation) return invitation;
  (*out)["group"] = std::move(*invitation);
  (*out)["sealing_keys"] = sealing_keys();
  note(Caller::person("a token for controllers", "", trace),
       std::format("the controller {} at {} was admitted", contact->name, contact->address));
  return out;
}

Status ControllersHandler::remove(const std::string& name, const Caller& caller) {
  if (auto ok = check_group(); !ok) return ok;
  if (auto ok = lead::remove_controller(*group_, name); !ok) return ok;
  note(caller, std::format("the controller {} was removed", name));
  return {};
}

Json ControllersHandler::offer(bool all) const {
  const controller::Core& core = controller_->core();
  const auto state = core.state();
  const lead::Folders folders = copied_folders(setup_.config);
  const Time recent = setup_.clock.now() - kRecentJob;
  lead::Offer out;
  for (const auto& [id, job] : state->jobs) {
    if (!all && job->ended && *job->ended < recent) continue;
    for (const job::StageStatus& stage : job->stages) {
      if (!stage.run.empty() && (all || !stage.ended || *stage.ended >= recent))
        lead::offer_run(out, folders, stage.run);
    }
  }
  for (const auto& [id, backup] : fleet::backups_of(*state->fleet).all) {
    if (!backup.copied) lead::offer_backup(out, folders, backup.file);
  }
  if (all) return lead::to_json(out);
  offer_files_of(state->fleet->globals, core, *state, out);
  for (const auto& [id, node] : state->fleet->nodes)
    offer_files_of(node.spec.vars, core, *state, out);
  return lead::to_json(out);
}

Result<std::string> ControllersHandler::piece(const std::string& name, int64_t offset) const {
  return lead::read_piece(copied_folders(setup_.config), name, offset);
}

Status await_key_on_standbys(lead::Group& group, const std::string& key_id) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  for (;;) {
    if (auto ok = group.refresh(); !ok) return ok;
    std::vector<std::string> without, silent;
    for (const lead::Entry& entry : group.roster().entries) {
      if (!entry.report) silent.push_back(entry.contact.name);
      if (entry.report && !contains(entry.report->keys, key_id))
        without.push_back(entry.contact.name);
    }
    if (without.empty() && silent.empty()) return {};
    if (!silent.empty() || std::chrono::steady_clock::now() > end) {
      return fail(Code::kConflict, "standby_missing",
                  std::format("the new sealing key has not reached {}, so the old one stays in use",
                              join(silent.empty() ? without : silent, ", ")),
                  "clusterctl controller ls says why; repair or remove it, and rotate again");
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

}  // namespace clusterctl::daemon
