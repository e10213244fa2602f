#include "cli/commands/discover/survey.h"

#include <format>
#include <map>

#include "base/names.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "base/this_host.h"
#include "cli/controller_url.h"
#include "cli/machine/facts.h"
#include "cli/text.h"
#include "discover/host_keys.h"
#include "discover/parallel.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kParallelHostKeys = 128, kParallelLookups = 8;

const Json& ssh_of_node(const Json& node) {
  return field(field(node, "spec"), "ssh");
}

// The daemon has logged in to such a node, or the machine has authorised its key in a join.
bool has_let_controller_in(const Json& node) {
  const Json& status = field(node, "status");
  return field(status, "hardware").is_object() || field(status, "requested").is_object();
}

class Surveyor {
 public:
  Surveyor(const OwnAccess& access, const Json& nodes, const SurveyRules& rules)
      : access_(access), rules_(rules), own_names_(this_host_names()) {
    for (const Json& node : nodes) {
      by_name_[text(node, "name")] = &node;
      by_addr_[canonical_addr(text(field(node, "spec"), "addr"))] = &node;
      by_key_[text(ssh_of_node(node), "host_key")] = &node;
    }
    if (const auto facts = read_machine_facts("/")) own_keys_ = facts->host_keys;
  }

  // A node's name, address, port and jump host count where the caller's configuration is silent.
  Status find_way(Prospect& p) const {
    p.destination = {p.target.host, p.target.user, p.target.port};
    auto route = find_route(access_, p.destination);
    if (!route) return fail(route.error());
    const Json* node = find(by_addr_, canonical_addr(route->host));
    auto& options = p.destination.options;
    if (!node && route->host == lower(p.target.host)) {
      node = find(by_name_, route->host);
      if (node) options = {"-o", "HostName=" + text(field(*node, "spec"), "addr")};
    }
    const int port = node ? static_cast<int>(number(field(ssh_of_node(*node), "port"))) : 0;
    if (p.target.port == 0 && route->port == 22 && port != 22) p.destination.port = port;
    const std::string jump = node ? text(ssh_of_node(*node), "jump") : p.target.jump;
    if (read_login(jump) && route->jump.empty() && route->proxy_command.empty())
      options.insert(options.end(), {"-J", jump});
    if (node || !options.empty()) route = find_route(access_, p.destination);
    if (!route) return fail(route.error());
    p.route = std::move(*route);
    p.addr = canonical_addr(p.route.host);
    p.destination.proxy = p.route.jump + p.route.proxy_command;
    return {};
  }

  void judge(Prospect& p) const {
    place(p);
    const bool rejected = p.node && text(field(*p.node, "spec"), "acceptance") == "rejected";
    const bool known = p.node ? has_let_controller_in(*p.node) : p.twin != nullptr;
    p.state = rejected || (known && !rules_.offer_known) ? Prospect::State::kKnown
                                                         : Prospect::State::kOffered;
    if (auto trusted = choose_key(p); !trusted) {
      p.state = Prospect::State::kBarred;
      p.why = trusted.error();
    }
  }

 private:
  using Index = std::map<std::string, const Json*>;

  static const Json* find(const Index& index, const std::string& key) {
    const auto it = index.find(key);
    return it == index.end() ? nullptr : it->second;
  }

  // A node gets an IP address, because other nodes may not know the names that the caller knows.
  void place(Prospect& p) const {
    const bool direct = p.destination.proxy.empty();
    if (!is_ip(p.addr) && direct && !find(by_addr_, p.addr)) {
      if (std::string addr = address_of_name(p.addr); !addr.empty()) p.addr = std::move(addr);
    }
    const Json* with_key = find(by_key_, p.host_key);
    p.is_this_machine = direct && contains(own_keys_, p.host_key) &&
                        (is_loopback(p.addr) || contains(own_names_, p.addr));
    if (p.is_this_machine && is_loopback(p.addr)) {
      if (std::string addr = primary_address(); !addr.empty()) p.addr = std::move(addr);
    }
    p.node = find(by_addr_, p.addr);
    if (!p.node) p.twin = with_key;
  }

  // Each record of a key has to match. The login is pinned to the one that weighs most.
  Status choose_key(Prospect& p) const {
    const auto among = [this, &p, shown = p.host_key](const std::set<std::string>& fingerprints) {
      return discover::host_key_among(access_.client, p.destination, shown, fingerprints);
    };
    const std::string pin = p.node ? text(ssh_of_node(*p.node), "host_key") : "";
    if (!pin.empty() && among({ssh_fingerprint(pin)}).empty()) {
      return fail(
          Code::kConflict, "host_key_changed",
          std::format("node {} has this address, but another host key", text(*p.node, "name")),
          std::format("if it was reinstalled, run `clusterctl node forget-hostkey {}` and "
                      "repeat this with --known",
                      text(*p.node, "name")));
    }
    if (p.state == Prospect::State::kKnown) return {};
    const RememberedKeys remembered = remembered_keys(access_, p.route, p.addr);
    const std::string trusted = remembered.trusted.empty() ? p.host_key : among(remembered.trusted);
    if (trusted.empty() || remembered.revoked.contains(ssh_fingerprint(trusted))) {
      return fail(Code::kConflict, "host_key_changed",
                  "its host key contradicts " + remembered.file,
                  std::format("if it was reinstalled, run `ssh-keygen -f {} -R '{}'`",
                              remembered.file, remembered.name));
    }
    p.host_key = trusted;
    if (!p.target.host_key.empty()) {
      if (among({ssh_fingerprint(p.target.host_key)}).empty())
        return fail(Code::kConflict, "host_key_changed", "its host key contradicts the inventory",
                    "if it was reinstalled, correct its clusterctl_ssh_host_key");
      p.host_key = plain_ssh_key(p.target.host_key).value_or("");
    }
    const std::string listed = rules_.fingerprints ? among(*rules_.fingerprints) : "";
    p.is_listed = !listed.empty();
    if (p.is_listed) p.host_key = listed;
    if (!pin.empty()) p.host_key = pin;
    return {};
  }

  const OwnAccess& access_;
  const SurveyRules& rules_;
  Index by_name_, by_addr_, by_key_;
  std::vector<std::string> own_names_, own_keys_;
};

}  // namespace

Result<std::vector<Prospect>> survey_targets(const OwnAccess& access,
                                             const discover::Targets& targets, const Json& nodes,
                                             const SurveyRules& rules) {
  const Surveyor surveyor(access, nodes, rules);
  std::vector<Prospect> out(targets.size());
  std::vector<Status> ways(targets.size());
  discover::in_parallel(out.size(), kParallelLookups, [&](size_t i) {
    out[i].target = targets[i];
    ways[i] = surveyor.find_way(out[i]);
  });
  std::vector<discover::Destination> destinations;
  for (size_t i = 0; i < out.size(); ++i) {
    if (!ways[i]) return fail(ways[i].error());
    destinations.push_back(out[i].destination);
  }
  const auto keys = discover::collect_host_keys(access.client, destinations, kParallelHostKeys);
  discover::in_parallel(out.size(), kParallelLookups, [&](size_t i) {
    if (keys[i]) {
      out[i].host_key = *keys[i];
      surveyor.judge(out[i]);
      return;
    }
    out[i].why = keys[i].error();
    if (out[i].why.reason != discover::kSilent) out[i].state = Prospect::State::kBarred;
  });
  // A machine that was given by name and by address counts once.
  std::set<std::string> seen;
  std::erase_if(out, [&seen](const Prospect& p) {
    return !seen.insert(p.where() + " " + p.destination.proxy).second;
  });
  return out;
}

}  // namespace clusterctl::cli
