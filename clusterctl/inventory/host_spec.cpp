#include "inventory/host_spec.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/edit_distance.h"
#include "base/host_name.h"
#include "base/names.h"
#include "base/numbers.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "inventory/spec_variables.h"
#include "inventory/ssh_arguments.h"

namespace clusterctl::inventory {
namespace {

constexpr std::array kSshArgumentNames{"ansible_ssh_args", "ansible_ssh_common_args",
                                       "ansible_ssh_extra_args"};

bool is_host_key(std::string_view text) {
  return plain_ssh_key(text).has_value();
}

bool is_login(std::string_view text) {
  return read_login(text).has_value();
}

// Splits user@host. The user is empty for any other text.
Login split_at_user(const std::string& text) {
  const size_t at = text.find('@');
  if (at == std::string::npos || !is_user(text.substr(0, at))) return {"", text};
  return {text.substr(0, at), text.substr(at + 1)};
}

class SpecMaker {
 public:
  SpecMaker(const std::string& name, const Values& values, const HostValues& host,
            Findings& findings)
      : name_(name), values_(values), host_(host), findings_(findings) {}

  Json make() {
    if (!is_name(name_)) refuse_name();
    Json ssh = Json::object();
    address(ssh);
    port(ssh);
    text(ssh, "user", find(kUserNames), is_user, "a user name");
    text(ssh, "host_key", find("clusterctl_ssh_host_key"), is_host_key,
         "a host key like \"ssh-ed25519 AAAA…\"");
    text(ssh, "jump", find("clusterctl_ssh_jump"), is_login, "a jump host like user@host:port");
    for (const char* name : kSshArgumentNames) ssh_arguments(ssh, find(name));
    if (!ssh.empty()) spec_["ssh"] = std::move(ssh);
    for (const SpecVariable& row : spec_variables()) read(row);
    return std::move(spec_);
  }

 private:
  struct Setting {
    std::string name;
    const Json* value;  // null if it is not set
  };

  Setting find(const std::string& name) const {
    const Json* value = values_.find(&host_, name);
    return {name, value && !value->is_null() ? value : nullptr};
  }

  Setting find(const ConnectionNames& names) const {
    const Setting old = find(names.old_name);
    return old.value ? old : find(names.name);
  }

  void refuse_name() {
    std::string mended = name_;
    std::ranges::replace(mended, '_', '-');
    findings_.refuse(Fault{
        "bad_name", shown_name(host_.name) + " is not a valid node name",
        is_name(mended) ? "it becomes the host name, which has no underscore: call it " + mended
                        : "lower-case letters, digits, dots and dashes; at most 63 characters",
        host_.name});
  }

  // As in ssh, ansible_user later wins over a user in front of the address.
  void address(Json& ssh) {
    const Setting setting = find(kAddressNames);
    const Json* value = setting.value;
    const Login login = !value ? Login{split_at_user(host_.name).user, name_}
                               : split_at_user(value->is_string() ? value->get<std::string>() : "");
    if (is_addr(login.host)) {
      spec_["addr"] = login.host;
      if (!login.user.empty()) ssh["user"] = login.user;
    } else if (value) {
      refuse(setting, "bad_addr", shown_json(*value) + " is not an address",
             "an IP address or a host name");
    }
  }

  void port(Json& ssh) {
    const Setting setting = find(kPortNames);
    const Json* value = setting.value;
    if (!value) return;
    if (const auto port = port_number(std::to_string(whole_number_of(*value).value_or(0)))) {
      ssh["port"] = *port;
    } else {
      refuse(setting, "bad_port", shown_json(*value) + " is not a port");
    }
  }

  void ssh_arguments(Json& ssh, const Setting& setting) {
    if (!setting.value || ssh.contains("jump")) return;
    const auto read = read_ssh_arguments(plain_text(*setting.value));
    if (!read) return refuse(setting, read.error().reason, read.error().message, read.error().hint);
    if (!read->jump.empty()) ssh["jump"] = read->jump;
    if (!read->has_others) return;
    findings_.note(std::format("{} is left out{}: the controller decides the options of ssh",
                               setting.name,
                               read->jump.empty() ? "" : ", except for its jump host"));
  }

  void text(Json& into, const char* field, const Setting& setting, bool (*valid)(std::string_view),
            std::string_view what) {
    const Json* value = setting.value;
    if (!value) return;
    const std::string t = value->is_string() ? trim(value->get_ref<const std::string&>()) : "";
    if (valid(t)) {
      into[field] = t;
    } else {
      refuse(setting, "bad_" + std::string(field),
             std::format("{} is not {}", shown_json(*value), what));
    }
  }

  void read(const SpecVariable& row) {
    const Setting setting = find(row.variable());
    if (setting.value && check(row, setting)) spec_[row.field] = *setting.value;
  }

  // Reports the problems of a value, and returns whether it may be kept.
  bool check(const SpecVariable& row, const Setting& setting) {
    switch (row.shape) {
      case SpecVariable::Shape::kChoice:
        return check_choice(row, setting);
      case SpecVariable::Shape::kWordList:
        return check_words(setting);
      case SpecVariable::Shape::kTextMap:
        return check_map(row, setting);
      case SpecVariable::Shape::kText:
        break;  // The daemon checks it.
    }
    return true;
  }

  bool check_choice(const SpecVariable& row, const Setting& setting) {
    const Json& value = *setting.value;
    if (value.is_string() && contains(row.choices, value.get<std::string>())) return true;
    refuse(setting, "bad_" + row.field,
           std::format("{} is not one of {}", shown_json(value), join(row.choices, ", ")));
    return false;
  }

  static bool holds_only_strings(const Json& value) {
    return std::all_of(value.begin(), value.end(),
                       [](const Json& item) { return item.is_string(); });
  }

  bool check_words(const Setting& setting) {
    if (!setting.value->is_array() || !holds_only_strings(*setting.value)) {
      refuse(setting, "wrong_type", "the value must be a list of names");
      return false;
    }
    for (const Json& word : *setting.value) {
      if (is_word(word.get<std::string>())) continue;
      refuse(setting, "bad_word", shown_json(word) + " is not a valid name",
             "lower-case letters, digits, '.', '_' and '-'; at most 63 characters");
      return false;
    }
    return true;
  }

  bool check_map(const SpecVariable& row, const Setting& setting) {
    if (!setting.value->is_object() || !holds_only_strings(*setting.value)) {
      refuse(setting, "wrong_type", "the value must map names to strings",
             "quote numbers and booleans");
      return false;
    }
    for (const auto& [name, text] : setting.value->items()) {
      if (!row.is_valid_key(name))
        refuse(setting, "bad_word", shown_name(name) + " is not a valid name");
    }
    return true;
  }

  void refuse(const Setting& setting, std::string code, const std::string& why,
              std::string hint = "") {
    findings_.refuse(Fault{std::move(code), setting.name + ": " + why, std::move(hint), host_.name,
                           setting.name, plain_text(*setting.value)});
  }

  const std::string& name_;
  const Values& values_;
  const HostValues& host_;
  Findings& findings_;
  Json spec_ = Json::object();
};

// A misspelt setting must not be left out, since the node would get another address or account.
const char* misspelt_setting(const std::string& name) {
  if (name.starts_with("ansible_su_")) return nullptr;
  for (const ConnectionNames& names : kConnectionNames) {
    for (const char* known : {names.name, names.old_name}) {
      if (edit_distance(name, known) <= 2) return known;
    }
  }
  return nullptr;
}

std::string_view why_left_out(const std::string& name) {
  if (name.starts_with("clusterctl_")) return "the controller sets it";
  if (name == kGroupPriority)
    return "it counts only among a group's variables in the inventory file";
  if (name.contains("pass"))
    return "the controller logs in with its key, and needs sudo without a password";
  return "the controller decides it (section ssh of its settings)";
}

}  // namespace

std::string node_name_of(const std::string& host) {
  return normal_host_name(split_at_user(host).host);
}

bool is_spec_variable(const std::string& name) {
  static const std::set<std::string> kNames = [] {
    std::set<std::string> names{"clusterctl_ssh_host_key", "clusterctl_ssh_jump"};
    names.insert(kSshArgumentNames.begin(), kSshArgumentNames.end());
    for (const ConnectionNames& row : kConnectionNames) {
      names.insert(row.name);
      names.insert(row.old_name);
    }
    for (const SpecVariable& row : spec_variables()) names.insert(row.variable());
    return names;
  }();
  return kNames.contains(name);
}

bool is_left_out(const std::string& name) {
  return (name.starts_with("ansible_") || name.starts_with("clusterctl_")) &&
         name != "ansible_python_interpreter" && !is_spec_variable(name);
}

Json plain_vars(const Json& vars, const std::string& host, Findings& findings) {
  Json out = Json::object();
  for (const auto& [name, value] : vars.items()) {
    if (is_spec_variable(name)) continue;
    if (!is_identifier(name)) {
      findings.refuse(Fault{"bad_variable", shown_name(name) + " is not a valid variable name",
                            "letters, digits and underscores", host, name});
    } else if (!is_left_out(name)) {
      out[name] = value;
    } else if (const char* meant = misspelt_setting(name)) {
      findings.refuse(Fault{"reserved_variable", "Ansible has no setting " + name,
                            std::format("did you mean {}?", meant), host, name});
    } else {
      findings.note(std::format("{} is left out: {}", name, why_left_out(name)));
    }
  }
  return out;
}

Json host_spec(const std::string& name, const Values& values, const HostValues& host,
               Findings& findings) {
  Json spec = SpecMaker(name, values, host, findings).make();
  Json kept = plain_vars(host.own, host.name, findings);
  if (!kept.empty()) spec["vars"] = std::move(kept);
  return spec;
}

}  // namespace clusterctl::inventory
