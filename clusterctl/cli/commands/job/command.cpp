#include "cli/commands/job/command.h"

#include <algorithm>
#include <cctype>
#include <format>

#include "base/name_lists.h"
#include "cli/commands/bulk.h"
#include "cli/commands/job/end_time.h"
#include "cli/commands/job/output.h"
#include "cli/commands/job/request.h"
#include "cli/commands/vars.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/plan_view.h"

namespace clusterctl::cli {

std::string job_help(const std::string& details) {
  std::string note =
      "The command shows the job's progress, and its exit code tells whether the job\n"
      "succeeded. Ctrl-C stops watching but not the job; clusterctl job wait watches again.\n"
      "--verbose lists every stage and node in the plan, the progress and the result.";
  if (details.empty()) return note;
  const size_t examples = std::min(details.find("\n\nExample"), details.size());
  return details.substr(0, examples) + "\n\n" + note + details.substr(examples);
}

bool JobCommand::has_to_ask() const {
  return !plan_ && !yes_ && (asks() || (all_ && asks_for_all()));
}

Status JobCommand::check_can_ask(const Session& session) const {
  if (!has_to_ask() || session.terminal.can_ask()) return {};
  return usage("this needs a confirmation and there is no terminal to ask on",
               "pass --yes, or preview the job with --plan");
}

Result<int> JobCommand::run(Session& session) {
  if (auto fine = check_all(); !fine) return fail(fine.error());
  if (auto fine = check(); !fine) return fail(fine.error());
  if (auto can = check_can_ask(session); !can) return fail(can.error());
  const bool ask = has_to_ask();
  if (ask) resolve_node_names(session);
  auto body = request(session);
  if (!body) return fail(body.error());
  session.requested_nodes = nodes().size();
  if (plan_) return show_plan(session, std::move(*body));
  Json told;
  if (ask) {
    auto plan = fetch_plan(session, *body);
    if (!plan) return refuse_with_plan(session, plan.error());
    told = field(*plan, "warnings");
    if (!confirm(session, *plan)) {
      session.note("nothing was done");
      return kExitRefused;
    }
    bind_to_plan(*body, *plan);
  }
  return start_job(session, *body, detach_, told);
}

Status JobCommand::check_all() const {
  if (!all_ || (nodes().empty() && !given("selector") && !given("host_group"))) return {};
  return usage("--all cannot be combined with a choice of nodes", "leave out one of the two");
}

std::string JobCommand::question(const std::vector<std::string>& nodes) const {
  return std::format("Run {} on {} ({})?", name, count(nodes.size(), "node"),
                     brief_names(nodes, 40));
}

// Replaces id prefixes with node names, so that the prompt and the request refer to the same nodes.
// Unknown names are left for the daemon to report.
void JobCommand::resolve_node_names(Session& session) {
  const auto found = [&session](std::string& typed) {
    if (typed.empty()) return;
    const auto node = session.get("/v1/nodes/" + client::escape(typed));
    if (node && !text(*node, "name").empty()) typed = text(*node, "name");
  };
  if (const auto known = find_nodes(session, nodes()); known && known->size() == nodes().size())
    std::ranges::transform(*known, lists_["nodes"].begin(),
                           [](const Json& n) { return text(n, "name"); });
  found(values_["with"]);
}

Result<Json> JobCommand::request(Session& session) const {
  Json body{{"kind", kind_name()}};
  for (const auto& [field, value] : values_) {
    if (!value.empty()) body[field] = value;
  }
  for (const auto& [field, values] : lists_) {
    if (!values.empty()) body[field] = values;
  }
  for (const auto& [field, given] : flags_) {
    if (given) body[field] = true;
  }
  if (all_) body["all"] = true;
  if (given("until")) {
    const auto until = full_end_time(given_value("until"), session.today());
    if (!until) return fail(until.error());
    body["until"] = *until;
  }
  if (auto done = complete(body); !done) return fail(done.error());
  if (looks()) body["look"] = true;
  if (skip_drain_) body["drain"] = "never";
  if (refuse_busy_) body["if_busy"] = "refuse";
  auto vars = read_extra_vars(session, extra_vars_);
  if (!vars) return vars;
  auto more = parse_assignments(vars_, false);
  if (!more) return more;
  vars->update(*more);
  if (!vars->empty()) body["vars"].update(*vars);
  return body;
}

bool JobCommand::confirm(Session& session, const Json& plan) const {
  std::string words = question(plan_nodes(plan));
  // A plan that leaves batches for later may not name all of its nodes, but its title counts them.
  if (number(field(plan, "later")) > 0) {
    words = text(plan, "title") + "?";
    words[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(words[0])));
  }
  return confirm_plan(session, plan, words);
}

OptionSpec& JobCommand::value(Options& o, const std::string& field, std::string names,
                              std::string placeholder, std::string help) {
  return o.value(std::move(names), std::move(placeholder), values_[field], std::move(help));
}

OptionSpec& JobCommand::list(Options& o, const std::string& field, std::string names,
                             std::string placeholder, std::string help) {
  return o.list(std::move(names), std::move(placeholder), lists_[field], std::move(help), true);
}

void JobCommand::flag(Options& o, const std::string& field, std::string names, std::string help) {
  o.flag(std::move(names), flags_[field], std::move(help));
}

void JobCommand::names(Options& o, std::string argument, std::string help) {
  o.arguments(std::move(argument), lists_["nodes"], std::move(help));
}

void JobCommand::selector(Options& o) {
  value(o, "selector", "-l,--selector", "SELECTOR",
        "select nodes by label instead of by name: k=v,k2!=v2");
}

void JobCommand::all(Options& o, std::string help) {
  o.flag("--all", all_, std::move(help));
}

void JobCommand::selection(Options& o, std::string all_help) {
  names(o);
  selector(o);
  all(o, std::move(all_help));
  value(o, "host_group", "-g,--host-group", "GROUP",
        "select all nodes in this host group instead of naming them");
}

void JobCommand::capabilities(Options& o, std::string help) {
  list(o, "capabilities", "--capabilities,--capability", "NAMES", std::move(help));
}

void JobCommand::keep_on_failure(Options& o, std::string help) {
  flag(o, "keep_on_failure", "--keep-on-failure", std::move(help));
}

void JobCommand::machines_in_use(Options& o) {
  flag(o, "keep_existing", "--keep-existing",
       "accept a machine that is in use, and keep its containers, volumes and files");
  flag(o, "wipe", "--wipe",
       "accept a machine that is in use, and delete its containers, volumes, etcd data and swarm "
       "membership");
}

bool JobCommand::wipes() const {
  const auto wipe = flags_.find("wipe");
  return wipe != flags_.end() && wipe->second;
}

void JobCommand::removal(Options& o) {
  value(o, "level", "--level", "LEVEL",
        "how much to remove: membership keeps containers; state (default), packages "
        "and images delete them")
      .choices = {"membership", "state", "packages", "images"};
  flag(o, "powered_off", "--i-have-powered-it-off",
       "confirm that the machine is off for good; a surviving member removes it from the cluster");
  flag(o, "cut_power", "--cut-power",
       "instead of that, let its BMC switch the machine off and prove it; needs --force");
  o.flag("--no-drain", skip_drain_, "do not drain first; the tasks stop when their node leaves");
  deadline(o);
  copy_binds(o);
}

void JobCommand::max_unavailable(Options& o) {
  value(o, "max_unavailable", "--max-unavailable", "N|N%",
        "how many workers may be down at once, counting those already down; default: the cluster's "
        "setting (initially 1)");
}

void JobCommand::deadline(Options& o) {
  value(o, "deadline", "--deadline", "TIME",
        "time limit for each drain, e.g. 90s, 10m, 2h; default: 10 minutes for each task "
        "(swarm_drain_wait)");
  flag(o, "accept_downtime", "--accept-downtime",
       "drain even if that stops tasks that cannot move to another node");
  flag(o, "abrupt", "--abrupt", "stop all tasks of a node at once, as swarm's own drain does");
  change_services(o);
  leave_data(o);
}

void JobCommand::leave_data(Options& o) {
  list(o, "leave_data", "--leave-data", "SERVICE",
       "let this service start without its data; can be repeated");
}

void JobCommand::copy_binds(Options& o) {
  flag(o, "copy_binds", "--copy-binds", "copy the folders of bind mounts along with the volumes");
}

void JobCommand::change_services(Options& o) {
  flag(o, "change_services", "--change-services",
       "let swarm move tasks by a short change of their service, even if docker service rollback "
       "loses its target");
}

void JobCommand::canary(Options& o) {
  value(o, "canary", "--canary", "N", "pause after the first N nodes, until clusterctl job resume");
}

void JobCommand::timing(Options& o) {
  value(o, "until", "--until", "TIME",
        "begin no batch that would end after this, e.g. 05:00, 3h or 2026-11-30T05:00:00Z");
  value(o, "batch_time", "--batch-time", "DUR", "the least time that --until allows for a batch");
  value(o, "batch_wait", "--batch-wait", "DUR",
        "wait so long between two batches, and stop if the cluster has got worse");
}

void JobCommand::force(Options& o) {
  flag(o, "force", "--force",
       "proceed despite a refusal that offers --force, e.g. for a missing member");
}

void JobCommand::allow_outage(Options& o) {
  flag(o, "allow_outage", "--allow-outage", "proceed even if a service will be down for a while");
}

void JobCommand::vars(Options& o) {
  o.list("-e,--extra-vars", "VARS", extra_vars_,
         "variables for this job, as name=value, a JSON object or @FILE; they override all others");
  o.list("--var", "K=VALUE", vars_, "one Ansible variable for this job; VALUE is JSON or text");
}

void JobCommand::reason(Options& o) {
  value(o, "reason", "--reason", "TEXT", "reason to record with the job and in the nodes' history");
}

void JobCommand::limits(Options& o) {
  value(o, "timeout", "--timeout", "DUR",
        "stop the job if it runs longer than this, e.g. 90s, 10m, 2h");
  value(o, "silence_timeout", "--silence-timeout", "DUR",
        "stop the job if Ansible is silent for this long");
}

void JobCommand::run_modes(Options& o) {
  o.flag("--plan", plan_, "show what would be done without doing it");
  o.flag("--detach", detach_, "print the job id and exit without waiting");
  o.flag("--if-busy-refuse", refuse_busy_,
         "fail instead of queueing behind other jobs on the same nodes");
  o.flag("-y,--yes", yes_, "do not ask for confirmation");
}

void JobCommand::common(Options& o) {
  vars(o);
  limits(o);
  reason(o);
  run_modes(o);
}

const std::vector<std::string>& JobCommand::nodes() const {
  static const std::vector<std::string> kNone;
  const auto it = lists_.find("nodes");
  return it == lists_.end() ? kNone : it->second;
}

bool JobCommand::given(const std::string& field) const {
  const auto many = lists_.find(field);
  return !given_value(field).empty() || (many != lists_.end() && !many->second.empty());
}

const std::string& JobCommand::given_value(const std::string& field) const {
  static const std::string kNone;
  const auto it = values_.find(field);
  return it == values_.end() ? kNone : it->second;
}

bool JobCommand::selects_no_nodes(const std::vector<std::string>& fields) const {
  return !all_ && nodes().empty() &&
         std::none_of(fields.begin(), fields.end(),
                      [this](const std::string& f) { return given(f); });
}

std::unexpected<Error> JobCommand::usage(std::string message, std::string hint) {
  return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
}

void RollingCommand::batches(Options& o) {
  max_unavailable(o);
  o.number("--max-failures", "N", max_failures_,
           "start no more batches once this many nodes have failed; default: 1; failed workers "
           "count towards --max-unavailable");
  timing(o);
}

void RollingCommand::draining(Options& o) {
  o.flag("--no-drain", no_drain_, "do not drain nodes first; their workloads stop with them");
  o.flag("--drain", drain_always_, "drain every node first, even if nothing seems to change");
}

Status RollingCommand::complete(Json& body) const {
  if (max_failures_) body["max_failures"] = *max_failures_;
  if (no_drain_ && drain_always_)
    return usage("--drain and --no-drain exclude each other", "give one of them");
  if (no_drain_ || drain_always_) body["drain"] = no_drain_ ? "never" : "always";
  return {};
}

}  // namespace clusterctl::cli
