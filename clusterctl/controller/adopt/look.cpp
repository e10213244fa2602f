#include "controller/adopt/look.h"

#include <set>
#include <vector>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"
#include "controller/jobs/side_runs.h"
#include "controller/state/core.h"
#include "fleet/node_json.h"
#include "job/causes.h"
#include "plan/drift/drift.h"

namespace clusterctl::controller {
namespace {

constexpr std::chrono::seconds kDescribeLimit{180}, kDescribeLimitPerMachine{5};
constexpr size_t kMostDescribeErrorBytes = 1000;

class SwarmLook {
 public:
  SwarmLook(Core& core, std::stop_token stop)
      : core_(core), fleet_(core.fleet()), stop_(std::move(stop)) {}

  Result<plan::SwarmFindings> run(const AdoptionRequest& request) const {
    std::vector<plan::AskedMachine> first{manager_of(request)};
    if (auto ok = describe(first); !ok) return fail(ok.error());
    plan::SwarmFindings out;
    out.manager = std::move(first[0]);
    if (auto ok = plan::check_asked_manager(out.manager); !ok) return fail(ok.error());
    if (auto ok = plan::check_same_swarm(*fleet_, out.manager); !ok) return fail(ok.error());
    out.others = plan::machines_to_ask(*fleet_, out.manager, login_for(request, out.manager));
    if (auto ok = describe(out.others); !ok) return fail(ok.error());
    return out;
  }

 private:
  plan::AskedMachine manager_of(const AdoptionRequest& request) const {
    const fleet::Node* node = fleet_->by_name(normal_host_name(request.address));
    if (!node) node = fleet_->by_addr(request.address);
    plan::AskedMachine out;
    out.node = node ? node->id : "";
    out.addr = node ? node->spec.addr : request.address;
    out.ssh = node ? node->spec.ssh : request.ssh;
    if (out.ssh.host_key.empty()) out.ssh.host_key = request.ssh.host_key;
    return out;
  }

  // The members are reached like the manager, unless the request says otherwise.
  static std::optional<fleet::Ssh> login_for(const AdoptionRequest& request,
                                             const plan::AskedMachine& manager) {
    if (request.known_only) return std::nullopt;
    fleet::Ssh out;
    out.user = request.ssh.user.empty() ? manager.ssh.user : request.ssh.user;
    out.port = request.names_port ? request.ssh.port : manager.ssh.port;
    out.jump = request.ssh.jump.empty() ? manager.ssh.jump : request.ssh.jump;
    return out;
  }

  // A machine that is no node is named after its address, so that messages make sense.
  ansible::Host host_of(const plan::AskedMachine& machine, std::set<std::string>& names) const {
    static const std::string kPython = "ansible_python_interpreter";
    const fleet::Node stranger;
    const fleet::Node& node = machine.node.empty() ? stranger : fleet_->nodes.at(machine.node);
    ansible::Host host;
    host.id = machine.node.empty() ? core_.ids().node_id() : machine.node;
    host.name = machine.node.empty() ? machine.addr : node.name;
    if (!is_name(host.name) || !names.insert(host.name).second) host.name = "machine-" + host.id;
    host.addr = machine.addr;
    host.ssh = machine.ssh;
    host.target = true;
    const Json vars = plan::operator_vars(*fleet_, core_.catalog(), node, node.spec.host_group);
    if (vars.contains(kPython)) host.vars[kPython] = vars.at(kPython);
    return host;
  }

  Problem why_undescribed(const ansible::RunResult& result, const ansible::Host& host) const {
    const auto cause = result.cause(host.name);
    if (!cause) {
      return {"describe_failed", "the look broke off or took too long",
              "run the same command again", ""};
    }
    const auto& hints = core_.settings().run_defaults.hints;
    ansible::Explanation why;
    if (hints) why = hints->explain(cause->evidence, host.name, cause->service);
    const std::string line = truncate_utf8(one_line(why.line.empty() ? cause->message : why.line),
                                           kMostDescribeErrorBytes);
    if (!cause->unreachable) return {"describe_failed", line, why.hint, ""};
    if (!job::answers_and_refuses(why.code))
      return {"unreachable", line, "bring the machine back, then run the same command again", ""};
    if (why.code.contains("host_key")) return {why.code, line, why.hint, ""};
    return {"login_refused", line,
            "`clusterctl cluster adopt USER@ADDRESS` installs the controller's key through your "
            "own login",
            ""};
  }

  void take_answer(const ansible::RunResult& result, const ansible::Host& host,
                   plan::AskedMachine& machine) const {
    const Json* report = result.fact(host.name, "clusterctl_report");
    const Json* hardware = result.fact(host.name, "clusterctl_hardware");
    if (!report || !hardware) {
      machine.failure = why_undescribed(result, host);
      return;
    }
    machine.report = plan::read_machine_report(*report);
    machine.hardware = ansible::decode_hardware_fact(*hardware).value_or(fleet::Hardware());
    machine.interpreter = ansible::interpreter_of(*hardware);
  }

  Status describe(std::vector<plan::AskedMachine>& machines) const {
    if (machines.empty()) return {};
    job::StageStatus stage;
    stage.def.name = "describe";
    stage.def.playbook = "describe.yml";
    auto input = side_run_input(core_, fleet_, {}, job::Job(), stage);
    if (!input) return fail(input.error());
    std::set<std::string> names;
    for (const plan::AskedMachine& machine : machines)
      input->hosts.push_back(host_of(machine, names));
    std::string known_hosts;
    const auto result = side_run(
        core_, *input, stage.def, kDescribeLimit + kDescribeLimitPerMachine * std::ssize(machines),
        [this] { return stop_.stop_requested(); }, &known_hosts);
    if (!result) return fail(result.error());
    const auto keys = ansible::learnt_host_keys(known_hosts);
    for (size_t i = 0; i < machines.size(); ++i) {
      take_answer(*result, input->hosts[i], machines[i]);
      const auto key = keys.find(input->hosts[i].id);
      machines[i].key_is_new = machines[i].ssh.host_key.empty() && key != keys.end();
      if (machines[i].key_is_new) machines[i].ssh.host_key = key->second;
    }
    return {};
  }

  Core& core_;
  const std::shared_ptr<const fleet::Snapshot> fleet_;
  const std::stop_token stop_;
};

}  // namespace

Result<AdoptionRequest> parse_adoption(const Json& body) {
  if (auto ok =
          check_keys(body, {"address", "ssh_user", "ssh_port", "jump", "host_key", "known_only"},
                     "an adoption");
      !ok)
    return fail(ok.error());
  const auto address = get_string(body, "address");
  if (!address) return fail(address.error());
  if (address->empty())
    return fail(Code::kInvalid, "no_addr", "the request names no manager",
                R"(give one: {"address": "10.0.0.11"})");
  const auto known_only = get_bool(body, "known_only");
  if (!known_only) return fail(known_only.error());
  Json given{{"addr", *address}, {"ssh", Json::object()}};
  for (const auto& [key, field] : {std::pair{"ssh_user", "user"},
                                   {"ssh_port", "port"},
                                   {"jump", "jump"},
                                   {"host_key", "host_key"}}) {
    if (body.contains(key) && !body[key].is_null()) given["ssh"][field] = body[key];
  }
  const auto spec = fleet::parse_spec(given);
  if (!spec) return fail(spec.error());
  return AdoptionRequest{spec->addr, spec->ssh, given["ssh"].contains("port"), *known_only};
}

Result<plan::SwarmFindings> look_at_swarm(Core& core, const AdoptionRequest& request,
                                          const std::stop_token& stop) {
  return SwarmLook(core, stop).run(request);
}

}  // namespace clusterctl::controller
