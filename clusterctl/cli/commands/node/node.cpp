#include <format>
#include <map>

#include "base/files.h"
#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/commands/change_preview.h"
#include "cli/commands/discover/first_contact.h"
#include "cli/commands/job/kinds.h"
#include "cli/commands/node/all_nodes.h"
#include "cli/commands/node/commands.h"
#include "cli/commands/node/each_node.h"
#include "cli/commands/vars.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Returns "ssh-ed25519 AAAA…" from the argument itself or from @FILE.
Result<std::string> host_key(const std::string& given) {
  std::string line = given;
  if (given.starts_with('@')) {
    auto content = read_file(given.substr(1), 1 << 16);
    if (!content) return fail(content.error());
    line = split(trim(*content), '\n').front();
  }
  const std::vector<std::string> parts = split(trim(line), ' ', true);
  if (parts.size() < 2) {
    return fail(Code::kInvalid, "usage", "--host-key needs a key like \"ssh-ed25519 AAAA…\"",
                "@FILE reads it from a public key file");
  }
  return parts[0] + " " + parts[1];
}

class NodeAdd final : public Command {
 public:
  NodeAdd() : Command("add", "Add a machine to the inventory") {
    details =
        "This only creates a record, and the machine has to accept the controller's key. With\n"
        "--login it installs that key through your own SSH access, as clusterctl discover does.\n\n"
        "Examples:\n"
        "  clusterctl node add n3 --addr 10.0.0.13 --login ops\n"
        "  clusterctl node add n4 --addr 10.0.0.14 --host-group worker --label rack=r3";
  }

  void options(Options& o) override {
    o.argument("NAME", name_, "name of the node: lower-case letters, digits, dots, dashes");
    o.value("--addr", "ADDRESS", text_fields_["addr"], "IP address or host name of the machine")
        .required = true;
    o.value("--login", "USER", login_,
            "log in as this user with your key or password, and install the controller's key");
    o.value("--ssh-user", "USER", user_,
            "user that the controller logs in as; default: the daemon's setting, or clusterctl "
            "with --login");
    o.number("--ssh-port", "PORT", port_, "SSH port; default: 22");
    o.value("--host-key,--ssh-key-pin", "KEY", key_,
            "the machine's SSH host key, \"ssh-ed25519 AAAA…\" or @FILE; default: pinned by the "
            "first check");
    o.value("--jump", "HOST", jump_, "SSH jump host: user@host:port");
    o.value(
        "-g,--host-group", "GROUP", text_fields_["host_group"],
        "host group from the catalog, e.g. manager or worker; default: the capabilities decide");
    o.list("--capability,--capabilities", "NAME", capabilities_,
           "capabilities of the node; default: those of its host group", true);
    o.list("--label", "K=V", labels_, "label that selectors can match; can be repeated");
    o.list("--var", "K=VALUE", vars_, "Ansible host variable; VALUE is JSON or text");
    o.value("--availability", "WORD", text_fields_["availability"], "active, pause or drain")
        .choices = {"active", "pause", "drain"};
    o.flag("-y,--yes", yes_, "with --login: trust the machine's host key without asking");
    o.flag("--plan", plan_, "show what would change without changing it");
  }

  Result<int> run(Session& session) override {
    auto spec = make_spec();
    if (!spec) return fail(spec.error());
    if (!login_.empty()) return add_by_login(session, *spec);
    if (plan_) {
      Json node{{"name", name_}, {"spec", std::move(*spec)}};
      return show_changes(session, {{"nodes", Json::array({std::move(node)})}});
    }
    auto node = session.call("POST", "/v1/nodes", {{"name", name_}, {"spec", std::move(*spec)}});
    if (!node) return fail(node.error());
    session.warnings(*node);
    if (session.structured()) {
      session.data(*node);
    } else if (session.names_only()) {
      session.line(text(*node, "name"));
    } else {
      session.line(std::format("node {} added with id {}", text(*node, "name"), text(*node, "id")));
      session.next("clusterctl node check " + text(*node, "name"));
    }
    return kExitOk;
  }

 private:
  Result<int> add_by_login(Session& session, const Json& spec) const {
    // The daemon's plan finds a bad name or value before the machine is changed.
    const auto plan =
        plan_changes(session, {{"nodes", Json::array({Json{{"name", name_}, {"spec", spec}}})}});
    if (!plan) return fail(plan.error());
    const Json& changes = field(*plan, "nodes");
    if (changes.empty() || text(changes.front(), "what") != "add")
      return fail(
          Code::kConflict, "name_taken", std::format("a node named {} exists", name_),
          std::format("clusterctl discover --known {}@{} installs the controller's key there",
                      login_, name_));
    auto targets = discover::parse_target(login_ + "@" + text(spec, "addr"));
    if (!targets) return fail(targets.error());
    FirstContact wish;
    discover::Target& target = wish.targets.emplace_back(targets->front());
    target.port = static_cast<int>(port_.value_or(0));
    target.jump = jump_;
    target.host_key = text(field(spec, "ssh"), "host_key");
    wish.name = name_;
    wish.controller_user = user_;
    wish.yes = yes_ || !key_.empty();
    wish.plan = plan_;
    for (const auto& [key, value] : spec.items()) {
      if (contains({"host_group", "capabilities", "labels"}, key)) {
        wish.request[key] = value;
      } else if (key != "addr" && key != "ssh") {
        wish.more_spec[key] = value;
      }
    }
    return make_first_contact(session, wish);
  }

  Result<Json> make_spec() const {
    Json spec = Json::object();
    for (const auto& [key, value] : text_fields_) {
      if (!value.empty()) spec[key] = value;
    }
    Json ssh = Json::object();
    if (!user_.empty()) ssh["user"] = user_;
    if (port_) ssh["port"] = *port_;
    if (!jump_.empty()) ssh["jump"] = jump_;
    if (!key_.empty()) {
      auto key = host_key(key_);
      if (!key) return fail(key.error());
      ssh["host_key"] = *key;
    }
    if (!ssh.empty()) spec["ssh"] = std::move(ssh);
    if (!capabilities_.empty()) spec["capabilities"] = capabilities_;
    auto labels = parse_labels(labels_, false);
    if (!labels) return labels;
    if (!labels->empty()) spec["labels"] = std::move(*labels);
    auto vars = parse_assignments(vars_, false);
    if (!vars) return vars;
    if (!vars->empty()) spec["vars"] = std::move(*vars);
    return spec;
  }

  std::string name_, login_, user_, key_, jump_;
  // Options that are copied into the spec unchanged, by field name.
  std::map<std::string, std::string> text_fields_;
  std::optional<int64_t> port_;
  std::vector<std::string> capabilities_, labels_, vars_;
  bool plan_ = false, yes_ = false;
};

class NodeRm final : public Command {
 public:
  NodeRm() : Command("rm", "Remove nodes from the inventory") {
    details = "A commissioned node cannot be removed. Run clusterctl node decommission first.";
  }
  void options(Options& o) override {
    o.arguments("NAMES", names_, "names or ids of the nodes");
    all_.options(o);
    o.flag("--plan", plan_, "show what would change without changing it");
  }

  Result<int> run(Session& session) override {
    if (auto ok = all_.fill_names(session, names_, plan_); !ok) return fail(ok.error());
    session.requested_nodes = names_.size();
    const auto nodes =
        plan_ ? look_up_nodes(session, names_) : look_up_nodes_to_remove(session, names_);
    if (!nodes) return fail(nodes.error());
    EachNode each(session, "DELETE", "", nullptr, nullptr);
    return plan_ ? each.plan(targets_of(*nodes)) : each.run(targets_of(*nodes), "removed");
  }

 private:
  std::vector<std::string> names_;
  AllNodes all_{kNodesNotCommissioned, "Remove"};
  bool plan_ = false;
};

}  // namespace

CommandPtr make_node_add() {
  return std::make_unique<NodeAdd>();
}
CommandPtr make_node_rm() {
  return std::make_unique<NodeRm>();
}

Noun node_noun() {
  Noun noun{"node", "Add, commission, maintain and remove nodes", {"nodes"}, {}, nullptr};
  noun.commands.push_back(make_node_ls());
  noun.commands.push_back(make_node_inspect());
  noun.commands.push_back(make_node_get());
  noun.commands.push_back(make_node_add());
  add_job_commands(noun);
  noun.commands.push_back(make_node_label());
  noun.commands.push_back(make_node_accept());
  noun.commands.push_back(make_node_reject());
  noun.commands.push_back(make_node_forget_hostkey());
  noun.commands.push_back(make_node_allocate());
  noun.commands.push_back(make_node_history());
  noun.commands.push_back(make_node_disk());
  for (CommandPtr& command : make_node_identity()) noun.commands.push_back(std::move(command));
  noun.commands.push_back(make_node_rm());
  return noun;
}

}  // namespace clusterctl::cli
