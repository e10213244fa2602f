#include "inventory/reading.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/names.h"
#include "base/strings.h"
#include "base/value_marks.h"
#include "inventory/ansible_inventory.h"
#include "inventory/host_groups.h"
#include "inventory/host_spec.h"
#include "inventory/secret_values.h"
#include "inventory/templates.h"

namespace clusterctl::inventory {
namespace {

// Adds a note about nodes that are named by IP address, which cannot become a host name.
void note_addresses(const std::vector<NodeDraft>& nodes, Findings& findings) {
  std::vector<std::string> names;
  for (const NodeDraft& node : nodes) {
    if (is_ip(node.name)) names.push_back(node.name);
  }
  if (names.empty()) return;
  findings.note(
      std::format("{}{} named by address: such a machine keeps its own host name", names[0],
                  names.size() == 1 ? " is" : std::format(" and {} more are", names.size() - 1)));
}

void check_unique_nodes(const std::vector<NodeDraft>& nodes, Findings& findings) {
  std::set<std::string> names;
  std::map<std::pair<std::string, int64_t>, std::string> owners;
  for (const NodeDraft& node : nodes) {
    if (!names.insert(node.name).second) {
      findings.refuse(
          Fault{"duplicate_name", "is listed in two spellings", "keep one of them", node.name});
      continue;
    }
    const std::string addr = get_string(node.spec, "addr").value_or("");
    const Json ssh = get_object(node.spec, "ssh").value_or(Json::object());
    if (addr.empty()) continue;
    const auto [it, fresh] =
        owners.try_emplace({addr, get_int(ssh, "port", 22).value_or(22)}, node.name);
    if (fresh) continue;
    findings.refuse(Fault{"duplicate_addr",
                          std::format("has the address {} of {}", addr, it->second), "",
                          node.name});
  }
}

void remove_unsafe_marks(Values& values) {
  values.each(
      [](const HostValues*, const std::string&, Json& value) { remove_marks(value, kUnsafeMark); });
}

class InventoryReading {
 public:
  InventoryReading(const fs::path& path, const ReadSettings& settings)
      : settings_(settings),
        layout_(layout_of(path)),
        ansible_(shown_path(path)),
        roles_(settings.role_variables) {}

  Result<Inventory> read() {
    if (auto done = choose_sources(); !done) return fail(done.error());
    note_unread_variables(layout_, sources_, findings_);
    Values values = values_of(sources_, findings_);
    if (values.hosts.empty() && !findings_.refused()) return no_hosts();
    if (!findings_.refused()) finish_values(values);
    if (roles_.failure()) return fail(*roles_.failure());
    Inventory out;
    if (!findings_.refused()) out = drafts_of(values);
    if (findings_.refused()) return fail(findings_.refusal(layout_.given));
    out.notes = findings_.notes();
    out.left_out = std::move(sources_.left_out);
    return out;
  }

 private:
  Status choose_sources() {
    if (settings_.reader == ReaderChoice::kAnsible) return use_ansible(SyntaxJudge::kAnsible, "");
    sources_ = read_sources(layout_, findings_);
    if (findings_.refused()) return fail(findings_.refusal(layout_.given));
    const std::string needed = sources_.for_ansible;
    if (settings_.reader == ReaderChoice::kOwn) {
      if (needed.empty()) return {};
      return fail(Code::kRefused, "needs_ansible", needed, "Ansible reads it without --reader own");
    }
    if (!needed.empty()) return use_ansible(SyntaxJudge::kOwnReader, needed);
    const auto other = std::ranges::find_if(sources_.left_out, &LeftOut::for_ansible);
    if (other == sources_.left_out.end()) return {};
    Status asked = use_ansible(SyntaxJudge::kOwnReader, other->file + " is not a YAML file");
    if (asked || asked.error().reason != kAnsibleFailed || sources_.hosts.empty()) return asked;
    // The YAML files still count, but nothing is pruned while the others are left out.
    findings_.note(asked.error().message);
    return {};
  }

  Status use_ansible(SyntaxJudge judge, const std::string& why) {
    Findings findings;
    if (!why.empty()) findings.note("read by ansible-inventory: " + why);
    auto sources = sources_by_ansible(layout_, judge, ansible_, findings);
    if (!sources) return fail(sources.error());
    sources_ = std::move(*sources);
    findings_ = std::move(findings);
    return {};
  }

  std::unexpected<Error> no_hosts() const {
    const std::string shown = shown_path(layout_.given);
    if (!sources_.left_out.empty() && sources_.left_out[0].file != shown) {
      return fail(Code::kRefused, "no_hosts",
                  std::format("{} has no hosts, and {} is left out: {}", shown,
                              sources_.left_out[0].file, sources_.left_out[0].why));
    }
    return fail(Code::kRefused, "no_hosts",
                shown + (sources_.hosts.empty() ? " has no hosts" : " has no hosts but localhost"),
                "name them below a group, for example all: {hosts: {n1: {ansible_host: "
                "10.0.0.1}}}; docs/inventories.md has the format");
  }

  void finish_values(Values& values) {
    std::set<std::string> secret = sources_.encrypted_names;
    decrypt_values(values, ansible_, secret, findings_);
    if (findings_.refused()) return;
    AnsibleRuns* evaluator = settings_.reader == ReaderChoice::kOwn ? nullptr : &ansible_;
    resolve_templates(sources_, values, roles_, evaluator, secret, findings_);
    remove_unsafe_marks(values);
    if (sources_.has_only_texts) {
      values.each([this](const HostValues*, const std::string& name, Json& value) {
        const RoleVariable* declared = roles_.find(name);
        if (declared && declared->type == "bool") roles_.convert(name, value);
      });
    }
    mark_secrets(values, secret, roles_, findings_);
  }

  Inventory drafts_of(const Values& values) {
    Inventory out;
    const std::vector<std::string> groups =
        choose_host_groups(sources_, values, settings_, findings_);
    for (size_t i = 0; i < values.hosts.size(); ++i) {
      // Normalise as the daemon does, so that another spelling matches the same node.
      const std::string name = node_name_of(values.hosts[i].name);
      out.nodes.push_back({name, host_spec(name, values, values.hosts[i], findings_)});
      if (!groups[i].empty()) out.nodes.back().spec["host_group"] = groups[i];
    }
    note_addresses(out.nodes, findings_);
    check_unique_nodes(out.nodes, findings_);
    out.globals = plain_vars(values.globals, "", findings_);
    return out;
  }

  const ReadSettings& settings_;
  const Layout layout_;
  AnsibleRuns ansible_;
  RoleVariables roles_;
  Findings findings_;
  Sources sources_;
};

}  // namespace

Result<Inventory> read_inventory(const fs::path& path, const ReadSettings& settings) {
  return InventoryReading(path, settings).read();
}

}  // namespace clusterctl::inventory
