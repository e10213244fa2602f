#include <algorithm>
#include <array>
#include <format>

#include "ansible/render.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::ansible {
namespace {

// Names that Ansible itself fills or that are words of its language.
constexpr std::array kOwned = {"hostvars",
                               "groups",
                               "group_names",
                               "inventory_hostname",
                               "inventory_hostname_short",
                               "inventory_dir",
                               "inventory_file",
                               "playbook_dir",
                               "play_hosts",
                               "role_name",
                               "role_names",
                               "role_path",
                               "role_uuid",
                               "omit",
                               "vars",
                               "environment",
                               "lookup",
                               "query",
                               "q",
                               "now",
                               "item",
                               "undef",
                               "ansible"};

constexpr std::array kKeywords = {
    "False",   "None",     "True",     "and",    "as",    "assert", "async",  "await",
    "break",   "class",    "continue", "def",    "del",   "elif",   "else",   "except",
    "finally", "for",      "from",     "global", "if",    "import", "in",     "is",
    "lambda",  "nonlocal", "not",      "or",     "pass",  "raise",  "return", "try",
    "while",   "with",     "yield",    "true",   "false", "none"};

// Ansible's discovery modes, which are accepted instead of a path.
constexpr std::array kPythonWords = {"auto", "auto_legacy", "auto_silent", "auto_legacy_silent"};

template <typename List>
bool listed(const List& list, std::string_view name) {
  return std::ranges::contains(list, name);
}

std::unexpected<Error> refuse_variable(std::string_view what, std::string_view name,
                                       std::string_view why, std::string hint = "") {
  return fail(Code::kInvalid, "bad_variable",
              std::format("{}: the variable \"{}\" {}", one_line(what),
                          truncate_utf8(one_line(name), 80), why),
              std::move(hint));
}

// Checks the keys inside a value. Ansible does not evaluate keys, but a play may turn one into a
// value, and the "__ansible_" keys change the type of what they hold.
Status check_keys_within(const Json& value, std::string_view what, std::string_view variable) {
  if (value.is_object()) {
    for (const auto& [key, inner] : value.items()) {
      const bool jinja = key.contains("{{") || key.contains("{%") || key.contains("{#");
      if (jinja)
        return refuse_variable(
            what, variable,
            std::format("has a key with template text: \"{}\"", truncate_utf8(one_line(key), 80)));
      if (key.rfind("__ansible_", 0) == 0)
        return refuse_variable(
            what, variable, std::format("has a key that Ansible reserves: \"{}\"", one_line(key)));
      if (auto ok = check_keys_within(inner, what, variable); !ok) return ok;
    }
  } else if (value.is_array()) {
    for (const Json& inner : value) {
      if (auto ok = check_keys_within(inner, what, variable); !ok) return ok;
    }
  }
  return {};
}

// Accepts a discovery mode or an absolute path without shell metacharacters.
bool names_python(const Json& value) {
  if (!value.is_string()) return false;
  const auto& text = value.get_ref<const std::string&>();
  const auto plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("/._+-").contains(c);
  };
  return listed(kPythonWords, text) ||
         (text.starts_with('/') && !text.ends_with('/') && text.size() <= 4096 &&
          std::all_of(text.begin(), text.end(), plain));
}

}  // namespace

Status check_var_names(const Json& vars, std::string_view what) {
  if (vars.is_null()) return {};
  if (!vars.is_object())
    return fail(Code::kInvalid, "wrong_type",
                std::format("{} must be an object of variables, not {}", what, vars.type_name()));
  for (const auto& [name, value] : vars.items()) {
    if (!is_identifier(name) || listed(kKeywords, name))
      return refuse_variable(what, name, "is not a valid name",
                             "letters, digits and _, not beginning with a digit");
    if (name.rfind("ansible_", 0) == 0 && name != "ansible_python_interpreter") {
      return refuse_variable(what, name, "belongs to Ansible",
                             "connection settings are in spec.ssh of the node");
    }
    if (name.rfind("clusterctl_", 0) == 0)
      return refuse_variable(what, name, "belongs to clusterctl");
    if (listed(kOwned, name))
      return refuse_variable(what, name, "belongs to Ansible", "choose another name");
    if (auto ok = check_keys_within(value, what, name); !ok) return ok;
  }
  return {};
}

Status check_job_vars(const Json& vars, const WorkingNames& working, std::string_view what) {
  if (auto ok = check_var_names(vars, what); !ok || !vars.is_object()) return ok;
  for (const auto& [name, value] : vars.items()) {
    if (const auto role = working.find(name); role != working.end()) {
      return refuse_variable(what, name,
                             std::format("is an intermediate result of the role {}", role->second),
                             "docs/variables.md has the variables that can be set");
    }
    if (name == "ansible_python_interpreter" && !names_python(value)) {
      return refuse_variable(what, name,
                             std::format("is {}", truncate_utf8(one_line(plain_text(value)), 80)),
                             "an absolute path such as /usr/bin/python3, or " +
                                 join({kPythonWords.begin(), kPythonWords.end()}, ", "));
    }
  }
  return {};
}

}  // namespace clusterctl::ansible
