#include "inventory/sources.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "inventory/host_ranges.h"
#include "inventory/source_file.h"

namespace clusterctl::inventory {
namespace {

constexpr int kMaxGroupDepth = 16;

const std::vector<std::string>& group_parts() {
  static const std::vector<std::string> kParts{"vars", "hosts", "children"};
  return kParts;
}

bool is_playbook(const Json& document) {
  const auto is_play = [](const Json& item) {
    return item.contains("hosts") || item.contains("import_playbook") ||
           item.contains("ansible.builtin.import_playbook");
  };
  return document.is_array() && std::any_of(document.begin(), document.end(), is_play);
}

// The output of `ansible-inventory --list` names hosts in lists, and has their variables apart.
bool is_saved_listing(const Json& document) {
  return document.contains("_meta") && document["_meta"].contains("hostvars");
}

// Returns the first group of a listing whose hosts or children add_listing() would miss, or "".
std::string malformed_group(const Json& listing) {
  for (const auto& [name, body] : listing.items()) {
    if (!get_strings(body, "hosts") || !get_strings(body, "children")) return name;
  }
  return "";
}

// Returns the entry of a repository that is most probably its inventory.
fs::path likely_inventory(const std::vector<fs::path>& entries) {
  for (const char* word : {"inventor", "hosts", "production", ".ini"}) {
    for (const fs::path& entry : entries) {
      if (entry.filename().string().contains(word)) return entry;
    }
  }
  return entries.front().parent_path() / "INVENTORY";
}

// Adds the groups and hosts of one YAML or JSON document. It stops at the first fault.
class GroupReader {
 public:
  GroupReader(std::string file, Sources& out, Findings& findings)
      : file_(std::move(file)), out_(out), findings_(findings) {}

  // Of two values for the same host or group, the later one in the file wins.
  void read(const YamlDocument& document) {
    for (const YamlKey& key : document.keys) group(key, document.value[key.name], 0);
  }

 private:
  std::string at(const YamlKey& key, std::string_view text) const {
    return std::format("{}:{}: {}", file_, key.line, text);
  }

  void refuse(const YamlKey& key, std::string code, std::string_view why, std::string hint = "") {
    if (!refused_) findings_.refuse(Fault{std::move(code), at(key, why), std::move(hint)});
    refused_ = true;
  }

  void leave_to_ansible(const YamlKey& key, std::string_view why) {
    if (out_.for_ansible.empty()) out_.for_ansible = at(key, why);
  }

  void group(const YamlKey& key, const Json& body, int depth) {
    const std::string what = "the group " + shown_name(key.name);
    if (depth > kMaxGroupDepth) return refuse(key, "too_deep", what + " is nested too deep");
    if (!body.is_null() && !body.is_object()) {
      return refuse(key, "no_group", what + " must hold hosts, vars or children",
                    "each key at the top of an inventory names a group (docs/inventories.md)");
    }
    out_.group(key.name);
    for (const YamlKey& part : key.keys) {
      const Json& content = body[part.name];
      if (!contains(group_parts(), part.name)) {
        const std::string near = nearest(part.name, group_parts());
        refuse(part, "unknown_key", std::format("{} does not know {}", what, shown_name(part.name)),
               near.empty() ? "indent it below hosts, vars or children"
                            : std::format("did you mean \"{}\"?", near));
      } else if (content.is_string() && content.get<std::string>().find(' ') == std::string::npos) {
        leave_to_ansible(part, std::format("\"{}\" is a single name", part.name));
      } else if (!content.is_null() && !content.is_object()) {
        refuse(part, "wrong_type", std::format("\"{}\" of {} must be a mapping", part.name, what),
               "put each name on a line of its own, with a colon and without a dash");
      } else {
        group_part(key.name, part, content, depth);
      }
    }
  }

  void group_part(const std::string& name, const YamlKey& part, const Json& content, int depth) {
    Group& into = out_.group(name);
    for (const YamlKey& key : part.keys) {
      if (refused_) return;
      const Json& value = content[key.name];
      if (part.name == "hosts") {
        hosts(into, key, value);
      } else if (part.name == "children") {
        group(key, value, depth + 1);
        into.children.push_back(key.name);
      } else if (key.name != kGroupPriority) {
        into.vars[key.name] = value;
      } else if (value.is_number_integer()) {
        into.priority = value.get<int64_t>();
      } else {
        leave_to_ansible(key, "the priority is not a whole number");
      }
    }
  }

  void hosts(Group& into, const YamlKey& key, const Json& vars) {
    if (!vars.is_null() && !vars.is_object()) {
      return refuse(key, "wrong_type",
                    std::format("the variables of {} must be a mapping", shown_name(key.name)),
                    "write each of them as name: value");
    }
    const auto names = expand_range(key.name);
    if (!names && names.error().reason == "bad_range")
      return leave_to_ansible(key, names.error().message);
    if (!names) return refuse(key, names.error().reason, names.error().message, names.error().hint);
    if (has_uneven_range(key.name))
      findings_.note(at(key, "Ansible itself refuses a padded range with ends of unequal length"));
    for (const std::string& name : *names) {
      Host& host = out_.hosts[name];
      if (out_.hosts.size() > kMaxInventoryHosts) {
        return refuse(key, "too_many",
                      std::format("the inventory has more than {} hosts", kMaxInventoryHosts));
      }
      into.hosts.push_back(name);
      for (const auto& [variable, value] : vars.items()) host.vars[variable] = value;
    }
  }

  std::string file_;
  Sources& out_;
  Findings& findings_;
  bool refused_ = false;
};

class SourceReader {
 public:
  SourceReader(Sources& out, Findings& findings) : out_(out), findings_(findings) {}

  void read_folder(const fs::path& folder) {
    const std::vector<fs::path> entries = inventory_entries(folder, out_.left_out, findings_);
    for (const fs::path& entry : entries) {
      std::error_code ec;
      if (!has_yaml_extension(entry) || fs::is_directory(entry, ec)) {
        out_.left_out.push_back({shown_path(entry), "it is not a YAML or JSON file", true});
      } else if (read_one_file(entry) == Content::kPlaybook) {
        // Ansible would run each script in the repository as an inventory.
        findings_ = Findings();
        return findings_.refuse(
            Fault{"no_inventory",
                  std::format("{} is a playbook, so {} is not a folder of inventories",
                              shown_path(entry), shown_path(folder)),
                  "give the inventory itself: " + shown_path(likely_inventory(entries))});
      }
    }
  }

  enum class Content { kPlaybook, kOther };
  Content read_one_file(const fs::path& file) {
    const std::string shown = shown_path(file);
    const auto document = document_in(file, shown);
    if (!document) return Content::kOther;
    const Json& value = document->value;
    const auto is_something_else = [&](const std::string& what) {
      findings_.refuse(Fault{"no_inventory", std::format("{} is {}, not an inventory", shown, what),
                             "docs/inventories.md lists the formats"});
    };
    findings_.add_file(file);
    for (const std::string& note : document->notes) findings_.note(note);
    if (value.is_null()) {
      out_.left_out.push_back({shown, "it is empty"});
    } else if (!value.is_object()) {
      is_something_else(is_playbook(value) ? "a playbook" : value.is_array() ? "a list" : "a text");
    } else if (value.contains("apiVersion")) {
      is_something_else("a manifest of the kind " + shown_json(value.value("kind", Json("?"))));
    } else if (value.contains("plugin") && value["plugin"].is_string()) {
      leave_to_ansible(shown + " configures an inventory plugin");
    } else if (is_saved_listing(value)) {
      read_listing(value);
    } else {
      GroupReader(shown, out_, findings_).read(*document);
    }
    return is_playbook(value) ? Content::kPlaybook : Content::kOther;
  }

 private:
  void read_listing(const Json& listing) {
    const std::string group = malformed_group(listing);
    if (group.empty()) return add_listing(listing, out_);
    findings_.refuse(Fault{
        "wrong_type", std::format("the group {} must name its members in lists", shown_name(group)),
        "a file with _meta is read as the output of ansible-inventory --list", "", group});
  }

  std::optional<YamlDocument> document_in(const fs::path& file, const std::string& shown) {
    static const std::map<FileForm, std::string> kForAnsible{
        {FileForm::kIni, " is in INI format"},
        {FileForm::kScript, " is a program"},
        {FileForm::kEncrypted, " is encrypted with ansible-vault"}};
    const auto source = read_source_file(file);
    if (source && source->form != FileForm::kYaml) {
      leave_to_ansible(shown + kForAnsible.at(source->form));
      return std::nullopt;
    }
    auto document = source ? parse_document(source->text, shown) : fail(source.error());
    if (document) return std::move(*document);
    document.error().reason == "unsupported_yaml" ? leave_to_ansible(document.error().message)
                                                  : findings_.refuse(document.error());
    return std::nullopt;
  }

  void leave_to_ansible(const std::string& why) {
    if (out_.for_ansible.empty()) out_.for_ansible = why;
  }

  Sources& out_;
  Findings& findings_;
};

std::vector<std::string> listed_names(const Json& group, const char* key) {
  return get_strings(group, key).value_or(std::vector<std::string>());
}

}  // namespace

Sources::Sources() {
  group("all").children = {"ungrouped"};
  group("ungrouped");
}

Group& Sources::group(const std::string& name) {
  const auto [it, fresh] = groups.try_emplace(name);
  if (fresh) group_order.push_back(name);
  return it->second;
}

void overlay(Json& base, const Json& top) {
  if (!top.is_object()) return;
  for (auto it = top.begin(); it != top.end(); ++it) base[it.key()] = it.value();
}

void add_listing(const Json& listing, Sources& sources) {
  for (const auto& [name, body] : listing.items()) {
    if (name == "_meta") continue;
    Group& group = sources.group(name);
    overlay(group.vars, get_object(body, "vars").value_or(Json()));
    if (group.vars.contains(kGroupPriority)) {
      group.priority = get_int(group.vars, kGroupPriority).value_or(1);
      group.vars.erase(kGroupPriority);
    }
    // An inventory script may give a group as the bare list of its hosts.
    for (std::string& host :
         listed_names(body.is_array() ? Json{{"hosts", body}} : body, "hosts")) {
      sources.hosts.try_emplace(host);
      group.hosts.push_back(std::move(host));
    }
    for (std::string& child : listed_names(body, "children")) {
      sources.group(child);
      group.children.push_back(std::move(child));
    }
  }
  if (!is_saved_listing(listing)) return;
  for (const auto& [name, vars] : listing["_meta"]["hostvars"].items()) {
    if (const auto it = sources.hosts.find(name); it != sources.hosts.end())
      overlay(it->second.vars, vars);
  }
}

Sources read_sources(const Layout& layout, Findings& findings) {
  Sources out;
  SourceReader reader(out, findings);
  std::error_code ec;
  if (fs::is_directory(layout.inventory, ec)) {
    reader.read_folder(layout.inventory);
  } else {
    reader.read_one_file(layout.inventory);
  }
  if (findings.refused() || !out.for_ansible.empty()) return out;
  for (const auto& [name, group] : out.groups) {
    if (!out.hosts.contains(name) || out.hosts.at(name).vars.empty()) continue;
    findings.note(std::format(
        "{} names a host and a group: Ansible would give the host's variables to the whole group",
        shown_name(name)));
  }
  read_variable_folders(layout, out, findings);
  return out;
}

}  // namespace clusterctl::inventory
