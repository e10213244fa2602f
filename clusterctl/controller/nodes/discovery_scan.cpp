#include "controller/nodes/discovery_scan.h"

#include <algorithm>
#include <cstdlib>
#include <format>
#include <set>

#include "ansible/ssh_args.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "discover/host_keys.h"
#include "discover/parallel.h"
#include "discover/visit.h"
#include "fleet/identity/evidence.h"
#include "fleet/placement/vip.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kParallelKeyScans = 64, kParallelLogins = 8;

// The rule is that of hardware() in playbooks/plugins/modules/clusterctl_node.py.
std::string series_of(const std::string& vendor, std::string model) {
  model = lower(model);
  std::erase_if(model, [](char c) { return c == ' ' || c == '-'; });
  const bool is_ucs =
      lower(vendor).contains("cisco") && (model.starts_with("ucsb") || model.starts_with("ucsc"));
  return is_ucs ? model.substr(3, 1) + "-series" : "other";
}

fleet::Hardware hardware_in(const discover::Report& report) {
  using fleet::Hardware;
  Hardware out;
  for (const auto& [word, member] : {std::pair{"vendor", &Hardware::vendor},
                                     {"model", &Hardware::model},
                                     {"serial", &Hardware::serial},
                                     {"chassis", &Hardware::chassis},
                                     {"slot", &Hardware::slot},
                                     {"machine_id", &Hardware::machine_id},
                                     {"os", &Hardware::os},
                                     {"os_version", &Hardware::os_version},
                                     {"arch", &Hardware::arch},
                                     {"kernel", &Hardware::kernel},
                                     {"host_name", &Hardware::host_name}})
    out.*member = report.one(word);
  out.uuid = lower(report.one("uuid"));
  out.series = series_of(out.vendor, out.model);
  std::set<std::string> macs;
  for (const std::string& text : report.all("mac")) {
    const std::string mac = fleet::normal_mac(text);
    if (mac.size() == 17 && macs.size() < fleet::kMaxCards) macs.insert(mac);
  }
  out.macs.assign(macs.begin(), macs.end());
  const auto number = [&report](const char* word) {
    return std::max<int64_t>(0, std::strtoll(report.one(word).c_str(), nullptr, 10));
  };
  out.cpus = number("cpus");
  out.memory_mb = number("memory_kb") / 1024;
  return out;
}

class Scanner {
 public:
  Scanner(const Settings& settings, const fleet::Snapshot& fleet, const std::stop_token& stop)
      : defaults_(settings.run_defaults), fleet_(fleet), virtual_(fleet::virtual_addrs(fleet)) {
    client_.env = settings.looks.env;
    client_.stop = stop;
    if (const auto program = client_.env.find("ANSIBLE_SSH_EXECUTABLE");
        program != client_.env.end())
      client_.command = {program->second};
    if (!defaults_.private_key.empty())
      client_.command.insert(client_.command.end(), {"-i", defaults_.private_key});
  }

  std::vector<Sight> run(const std::vector<Contact>& contacts) const {
    std::vector<Sight> out(contacts.size());
    std::vector<size_t> unconfirmed;
    std::vector<discover::Destination> destinations;
    for (size_t i = 0; i < contacts.size(); ++i) {
      out[i].machine = contacts[i].machine;
      if (out[i].machine.confirmed) continue;
      unconfirmed.push_back(i);
      destinations.push_back(destination(out[i].machine.spec));
    }
    const auto keys = discover::collect_host_keys(client_, destinations, kParallelKeyScans);
    for (size_t i = 0; i < keys.size(); ++i) {
      Sight& sight = out[unconfirmed[i]];
      sight.machine.spec.ssh.host_key = keys[i].value_or("");
      if (!keys[i] && keys[i].error().reason != discover::kSilent) give_up(sight, keys[i].error());
    }
    discover::in_parallel(out.size(), kParallelLogins, [&](size_t i) {
      if (out[i].machine.spec.ssh.host_key.empty() || client_.stop.stop_requested()) return;
      if (out[i].machine.confirmed || !recognize(out[i])) log_in(out[i], contacts[i].fallback_jump);
    });
    return out;
  }

 private:
  static void give_up(Sight& sight, Error error) {
    sight.kind = Sight::Kind::kFailed;
    sight.error = std::move(error);
  }

  // The options of a run add the jump host and the controller's key; those on host keys come late.
  discover::Destination destination(const fleet::NodeSpec& spec) const {
    return {spec.addr, spec.ssh.user.empty() ? defaults_.user : spec.ssh.user, spec.ssh.port,
            ansible::connection_words(
                {"unused", defaults_.private_key, "/dev/null", &spec.ssh, defaults_.other_keys}),
            spec.ssh.jump};
  }

  // Returns true if the address belongs to the fleet, so that there is nothing to log in for.
  bool recognize(Sight& sight) const {
    const fleet::NodeSpec& spec = sight.machine.spec;
    const fleet::Node* node = fleet_.by_addr(spec.addr);
    if (!node && !virtual_.contains(canonical_addr(spec.addr))) return false;
    sight.kind = Sight::Kind::kKnown;
    if (!node) return true;
    sight.node = node->name;
    const std::string& pinned = node->spec.ssh.host_key;
    if (pinned.empty() || !discover::host_key_among(client_, destination(spec), spec.ssh.host_key,
                                                    {ssh_fingerprint(pinned)})
                               .empty())
      return true;
    give_up(sight,
            fail(Code::kConflict, "host_key_changed",
                 std::format("node {} has this address, but another host key", node->name),
                 std::format("if it was reinstalled, run `clusterctl node forget-hostkey {}`",
                             node->name))
                .error());
    return true;
  }

  void log_in(Sight& sight, const std::string& fallback_jump) const {
    fleet::NodeSpec& spec = sight.machine.spec;
    const discover::Destination to = destination(spec);
    const auto report =
        discover::visit(client_, to, to.user, spec.ssh.host_key, discover::describe_machine());
    if (report) {
      sight.kind = Sight::Kind::kDescribed;
      sight.machine.hardware = hardware_in(*report);
      sight.has_python = report->lines.contains("python");
      sight.has_spare_disk = report->lines.contains("spare_disk");
      return;
    }
    // In the controller's own network, another machine may have the same private address.
    const std::string& reason = report.error().reason;
    if (!fallback_jump.empty() && (reason == "no_connection" || reason == "host_key_changed")) {
      spec.ssh.jump = fallback_jump;
      return log_in(sight, "");
    }
    give_up(sight, explained(report.error(), to, sight.machine.confirmed));
  }

  Error explained(Error error, const discover::Destination& to, bool confirmed) const {
    const bool lacks_root = error.reason == "no_root" || error.reason == "password_missing";
    if (error.reason == "login_refused") {
      error.message = std::format("the controller's key is refused for {}", to.user);
    } else {
      error.message = std::format("the controller cannot {}: {}",
                                  lacks_root ? "become root" : "log in", error.message);
    }
    const std::string key = defaults_.private_key + ".pub";
    if (!to.proxy.empty() && error.reason != "no_root") {
      error.hint = std::format("the jump host {} must also accept the key in {}", to.proxy, key);
    } else if (error.reason == "no_connection" || error.reason == "host_key_changed") {
      error.hint = "check that the controller reaches this machine at this address";
    } else if (!confirmed) {
      error.hint = std::format(
          "`clusterctl discover USER@ADDRESS` installs the key in {} through your own login", key);
    } else if (lacks_root) {
      error.hint = "check that /etc/sudoers includes /etc/sudoers.d and does not say requiretty";
    } else {
      error.hint = std::format(
          "allow {} in the machine's sshd_config (AllowUsers, AllowGroups, PermitRootLogin, "
          "AuthorizedKeysFile), or name another account with --controller-user",
          to.user);
    }
    return error;
  }

  const job::RunDefaults& defaults_;
  const fleet::Snapshot& fleet_;
  const std::set<std::string> virtual_;
  discover::SshClient client_;
};

}  // namespace

std::vector<Sight> scan_contacts(const std::vector<Contact>& contacts, const Settings& settings,
                                 const fleet::Snapshot& fleet, const std::stop_token& stop) {
  return Scanner(settings, fleet, stop).run(contacts);
}

}  // namespace clusterctl::controller
