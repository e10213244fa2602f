#include "fleet/spec_fields.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "fleet/input_checks.h"
#include "fleet/words.h"

namespace clusterctl::fleet {
namespace {

const std::vector<std::string> kSshKeys{"user", "port", "host_key", "jump", "extra_args"};

template <typename E>
void read_word(Problems& problems, const Json& object, std::string_view key, E& out) {
  const auto text = get_string(object, key);
  if (!text) return problems.add(text.error());
  if (text->empty() && (!object.contains(key) || object[std::string(key)].is_null())) return;
  if (const auto e = from_word<E>(*text)) {
    out = *e;
    return;
  }
  problems.add(Code::kInvalid,
               Problem{"unknown_word", std::format("{} is not a value of {}", shown(*text), key),
                       "one of: " + join(all_words<E>(), ", "), ""});
}

void read_ssh(Problems& problems, const Json& spec, NodeSpec& out) {
  Ssh& ssh = out.ssh;
  const Json o = problems.take(get_object(spec, "ssh"));
  if (!o.is_object()) return;
  check_each_key(problems, o, kSshKeys, "ssh");
  ssh.user = problems.take(get_string(o, "user"));
  problems.take(check_ssh_user(ssh.user));
  const auto port = get_int(o, "port", 22);
  if (!port)
    problems.add(port.error());
  else if (auto fine = check_ssh_port(*port); !fine)
    problems.add(fine.error());
  else
    ssh.port = static_cast<int>(*port);
  ssh.host_key = problems.take(check_host_key(problems.take(get_string(o, "host_key"))));
  ssh.jump = problems.take(get_string(o, "jump"));
  problems.take(check_ssh_jump(ssh.jump));
  ssh.extra_args = problems.take(get_strings(o, "extra_args"));
  problems.take(check_ssh_extra_args(ssh.extra_args));
}

void read_labels(Problems& problems, const Json& spec, NodeSpec& out) {
  const Json labels = problems.take(get_object(spec, "labels"));
  if (!labels.is_object()) return;
  for (const auto& [key, value] : labels.items()) {
    if (!value.is_string()) {
      problems.add(Code::kInvalid, Problem{"wrong_type",
                                           std::format("label {} must be a string, not {}",
                                                       shown(key), value.type_name()),
                                           "quote it", ""});
    } else if (auto fine = check_label(key, value.get_ref<const std::string&>()); !fine) {
      problems.add(fine.error());
    } else {
      out.labels[key] = value.get<std::string>();
    }
  }
  if (labels.size() > kMaxListItems) {
    problems.add(Code::kInvalid, Problem{"too_many_labels", "too many labels",
                                         std::format("at most {}", kMaxListItems), ""});
  }
}

void read_versions(Problems& problems, const Json& spec, NodeSpec& out) {
  const Json versions = problems.take(get_object(spec, "versions"));
  if (!versions.is_object()) return;
  if (versions.size() > kMaxListItems) {
    problems.add(Code::kInvalid, Problem{"too_many_versions", "too many versions",
                                         std::format("at most {}", kMaxListItems), ""});
    return;
  }
  for (const auto& [service, value] : versions.items()) {
    if (auto fine = check_version(service, value); !fine)
      problems.add(fine.error());
    else
      out.versions[service] = value.get<std::string>();
  }
}

void read_capabilities(Problems& problems, const Json& spec, NodeSpec& out) {
  out.capabilities = problems.take(get_strings(spec, "capabilities"));
  for (const std::string& c : out.capabilities) problems.take(check_word(c, "capability"));
  if (out.capabilities.size() > kMaxListItems) {
    problems.add(Code::kInvalid, Problem{"too_many_capabilities", "too many capabilities",
                                         std::format("at most {}", kMaxListItems), ""});
  }
  std::sort(out.capabilities.begin(), out.capabilities.end());
  out.capabilities.erase(std::unique(out.capabilities.begin(), out.capabilities.end()),
                         out.capabilities.end());
}

void read_addr(Problems& problems, const Json& spec, NodeSpec& out) {
  out.addr = problems.take(get_string(spec, "addr"));
  if (spec.value("addr", Json()).is_string() || !spec.contains("addr") || spec["addr"].is_null()) {
    problems.take(check_addr(out.addr));
  }
}

void read_acceptance(Problems& problems, const Json& spec, NodeSpec& out) {
  read_word(problems, spec, "acceptance", out.acceptance);
}

void read_allocation(Problems& problems, const Json& spec, NodeSpec& out) {
  read_word(problems, spec, "allocation", out.allocation);
}

void read_availability(Problems& problems, const Json& spec, NodeSpec& out) {
  read_word(problems, spec, "availability", out.availability);
}

void read_host_group(Problems& problems, const Json& spec, NodeSpec& out) {
  out.host_group = problems.take(get_string(spec, "host_group"));
  if (!out.host_group.empty()) problems.take(check_word(out.host_group, "host group"));
}

void read_vars(Problems& problems, const Json& spec, NodeSpec& out) {
  const auto vars = get_object(spec, "vars");
  if (!vars)
    problems.add(vars.error());
  else if (auto fine = check_vars(*vars, "vars", kMaxNodeVarsBytes); !fine)
    problems.add(fine.error());
  else
    out.vars = *vars;
}

}  // namespace

std::span<const SpecField> spec_fields() {
  using enum WhileCommissioned;
  static const std::vector<SpecField> kFields{
      {.name = "addr", .member = &NodeSpec::addr, .read = read_addr, .fixed_during_job = true},
      {.name = "ssh", .member = &NodeSpec::ssh, .read = read_ssh, .fixed_during_job = true},
      {.name = "acceptance",
       .member = &NodeSpec::acceptance,
       .read = read_acceptance,
       .while_commissioned = kOnlyByJob},
      {.name = "allocation",
       .member = &NodeSpec::allocation,
       .read = read_allocation,
       .while_commissioned = kByPlan},
      {.name = "availability",
       .member = &NodeSpec::availability,
       .read = read_availability,
       .while_commissioned = kOnlyByJob},
      {.name = "host_group",
       .member = &NodeSpec::host_group,
       .read = read_host_group,
       .while_commissioned = kOnlyByJob,
       .fixed_during_job = true},
      {.name = "capabilities",
       .member = &NodeSpec::capabilities,
       .read = read_capabilities,
       .while_commissioned = kOnlyByJob,
       .fixed_during_job = true},
      {.name = "labels", .member = &NodeSpec::labels, .read = read_labels},
      {.name = "versions",
       .member = &NodeSpec::versions,
       .read = read_versions,
       .while_commissioned = kByPlan,
       .fixed_during_job = true},
      {.name = "vars", .member = &NodeSpec::vars, .read = read_vars},
  };
  return kFields;
}

const std::vector<std::string>& spec_field_names() {
  static const std::vector<std::string> kNames = [] {
    std::vector<std::string> names;
    for (const SpecField& field : spec_fields()) names.push_back(field.name);
    return names;
  }();
  return kNames;
}

bool SpecField::differs(const NodeSpec& a, const NodeSpec& b) const {
  return std::visit([&](auto value) { return !(a.*value == b.*value); }, member);
}

void SpecField::copy(const NodeSpec& from, NodeSpec& to) const {
  std::visit([&](auto value) { to.*value = from.*value; }, member);
}

bool SpecField::is_map() const {
  return std::holds_alternative<std::map<std::string, std::string> NodeSpec::*>(member) ||
         std::holds_alternative<Json NodeSpec::*>(member);
}

bool disturbs_job(const NodeSpec& before, const NodeSpec& after) {
  return std::ranges::any_of(spec_fields(), [&](const SpecField& field) {
    return field.fixed_during_job && field.differs(before, after);
  });
}

bool same_but_labels(const NodeSpec& a, const NodeSpec& b) {
  return std::ranges::none_of(spec_fields(), [&](const SpecField& field) {
    return field.name != "labels" && field.differs(a, b);
  });
}

void check_each_key(Problems& problems, const Json& object, const std::vector<std::string>& known,
                    std::string_view what) {
  for (const auto& [key, value] : object.items()) {
    problems.take(check_keys(Json{{key, value}}, known, what));
  }
}

}  // namespace clusterctl::fleet
