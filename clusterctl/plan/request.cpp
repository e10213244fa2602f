// Parses and validates a job request without regard to the fleet.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/duration.h"
#include "base/name_ranges.h"
#include "base/numbers.h"
#include "base/strings.h"
#include "base/time.h"
#include "base/versions.h"
#include "fleet/backup/backups.h"
#include "fleet/input_checks.h"
#include "fleet/name_index.h"
#include "fleet/problems.h"
#include "fleet/selector.h"
#include "fleet/words.h"
#include "plan/context.h"
#include "plan/empty_choice.h"
#include "plan/kinds.h"
#include "plan/plain_fields.h"
#include "plan/request_fields.h"
#include "plan/rules/long_jobs.h"

namespace clusterctl::plan {
namespace {

// clang-format off
const std::vector<std::string> kKeys{
    "keep_existing", "wipe", "kind", "nodes", "host_group", "capabilities", "availability",
    "vars", "selector", "level", "force", "powered_off", "allow_outage", "keep_on_failure",
    "if_busy", "dry_run", "timeout", "max_failures", "max_unavailable", "deadline", "drain",
    "silence_timeout", "controller_host", "with", "take_vars", "reason", "owner", "until", "for",
    "services", "version", "always", "accept_downtime", "look", "adoption", "trust_notes",
    "swarm_id", "skip_backup", "from", "from_backup", "canary", "no_reboot", "unasked",
    "cut_power", "off", "bmcs", "abrupt", "change_services", "all", "skip_dead", "with_services",
    "workloads"};
// clang-format on
const std::vector<std::string> kLevels{"membership", "state", "packages", "images"};

void one_of(fleet::Problems& problems, const std::string& value,
            const std::vector<std::string>& known, std::string code, std::string_view what) {
  if (std::find(known.begin(), known.end(), value) != known.end()) return;
  const std::string near = nearest(std::string_view(value).substr(0, 64), known);
  problems.add(Code::kInvalid,
               Problem{std::move(code), fmt::format("{} is not a {}", fleet::shown(value), what),
                       near.empty() ? "one of: " + join(known, ", ")
                                    : fmt::format("did you mean \"{}\"?", near),
                       ""});
}

void read_nodes(fleet::Problems& problems, const Json& body, Request& r) {
  r.nodes = problems.take(expand_name_lists(problems.take(get_strings(body, "nodes"))));
  if (r.nodes.size() > kMaxNodes) {
    problems.add(Code::kInvalid, too_many_nodes(r.nodes.size()));
    r.nodes.clear();
  }
  const bool blank = std::any_of(r.nodes.begin(), r.nodes.end(),
                                 [](const std::string& n) { return trim(n).empty(); });
  const auto given = body.find("nodes");
  if (blank || (given != body.end() && given->is_array() && given->empty())) {
    problems.add(
        Code::kInvalid,
        Problem{"no_nodes", blank ? "\"nodes\" holds an empty name" : "\"nodes\" is an empty list",
                "name the nodes; is a variable unset?", ""});
  }
}

std::optional<std::chrono::seconds> read_duration(fleet::Problems& problems, const Json& body,
                                                  const char* key,
                                                  const DurationLimits& limits = {},
                                                  const char* code = "bad_duration") {
  const auto value = body.find(key);
  if (value == body.end() || value->is_null()) return std::nullopt;
  const auto duration = parse_duration_within(plain_text(*value), limits);
  if (duration) return std::chrono::duration_cast<std::chrono::seconds>(*duration);
  problems.add(Code::kInvalid,
               Problem{code, fmt::format("\"{}\": {}", key, duration.error().message),
                       duration.error().hint, ""});
  return std::nullopt;
}

void read_rolling(fleet::Problems& problems, const Json& body, Request& r) {
  const auto bad = [&](std::string field, std::string hint) {
    problems.add(Code::kInvalid,
                 Problem{"bad_" + field,
                         fmt::format("\"{}\" is {}", field, fleet::shown(plain_text(body[field]))),
                         std::move(hint), ""});
  };
  if (const auto given = body.find("max_unavailable"); given != body.end()) {
    const auto number = whole_number_of(*given);
    r.max_unavailable = number ? std::to_string(*number) : plain_text(*given);
    if (!budget(r.max_unavailable, 100))
      bad("max_unavailable", "a number of at least 1, or a percentage such as \"10%\"");
  }
  for (const auto& [key, count] :
       {std::pair{"max_failures", &r.max_failures}, {"canary", &r.canary}}) {
    const auto given = body.find(key);
    if (given == body.end()) continue;
    const int64_t number = whole_number_of(*given).value_or(0);
    const bool fits = number >= 1 && number <= static_cast<int64_t>(kMaxNodes);
    if (fits) *count = static_cast<int>(number);
    if (!fits) bad(key, fmt::format("a whole number from 1 to {}", kMaxNodes));
  }
  r.accept_downtime = problems.take(get_bool(body, "accept_downtime"));
  r.always = problems.take(get_bool(body, "always"));
  r.drain = problems.take(get_string(body, "drain", "auto"));
  one_of(problems, r.drain, {"auto", "always", "never"}, "unknown_word", "value of drain");
  const auto deadline =
      read_duration(problems, body, "deadline", {.most = std::chrono::weeks(1)}, "bad_deadline");
  if (deadline) r.deadline = static_cast<int>(deadline->count());
}

// Reads a list of words, sorts it and removes duplicates.
std::vector<std::string> read_words(fleet::Problems& problems, const Json& body, const char* key,
                                    std::string_view one, const Problem& too_many) {
  std::vector<std::string> words = problems.take(get_strings(body, key));
  if (words.size() > fleet::kMaxListItems) {
    problems.add(Code::kInvalid, too_many);
    words.resize(fleet::kMaxListItems);
  }
  for (const std::string& word : words) problems.take(fleet::check_word(word, one));
  std::sort(words.begin(), words.end());
  words.erase(std::unique(words.begin(), words.end()), words.end());
  return words;
}

void read_services(fleet::Problems& problems, const Json& body, Request& r) {
  r.services = read_words(problems, body, "services", "service",
                          Problem{"too_many_services", "too many services",
                                  fmt::format("at most {}", fleet::kMaxListItems), ""});
  if (const auto given = body.find("services");
      given != body.end() && given->is_array() && given->empty()) {
    problems.add(Code::kInvalid, Problem{"no_services", "\"services\" is an empty list",
                                         "name the services; is a variable unset?", ""});
  }
  const auto version = body.find("version");
  if (version == body.end()) return;
  const bool named = r.services.size() == 1 && fleet::check_word(r.services[0], "service");
  const std::string service = named ? r.services[0] : "service";
  if (auto fine = fleet::check_version(service, *version); !fine) {
    problems.add(fine.error());
  } else if (version_numbers(version->get_ref<const std::string&>()).empty()) {
    problems.add(Code::kInvalid,
                 Problem{"bad_version",
                         fmt::format("{} is not a version of {}",
                                     fleet::shown(version->get_ref<const std::string&>()), service),
                         "a version begins with a number, e.g. \"20.10.24\"", ""});
  } else {
    r.version = version->get<std::string>();
  }
}

void read_bmcs(fleet::Problems& problems, const Json& body, Request& r) {
  r.bmcs = problems.take(get_strings(body, "bmcs"));
  std::ranges::sort(r.bmcs);
  r.bmcs.erase(std::unique(r.bmcs.begin(), r.bmcs.end()), r.bmcs.end());
  if (r.bmcs.size() > kMaxNodes || (r.bmcs.empty() && body.value("bmcs", Json()).is_array())) {
    problems.add(Code::kInvalid, Problem{"bad_bmc", "\"bmcs\" is an empty or overlong list",
                                         "name the BMCs; is a variable unset?", ""});
  }
}

// These are the names that swarm allows for a service.
void read_workloads(fleet::Problems& problems, const Json& body, Request& r) {
  r.workloads = problems.take(get_strings(body, "workloads"));
  std::ranges::sort(r.workloads);
  r.workloads.erase(std::unique(r.workloads.begin(), r.workloads.end()), r.workloads.end());
  const auto is_name = [](const std::string& name) {
    return !name.empty() && name.size() <= 63 && std::ranges::all_of(name, [](unsigned char c) {
      return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
    });
  };
  const auto bad = std::ranges::find_if_not(r.workloads, is_name);
  const bool empty = r.workloads.empty() && body.value("workloads", Json()).is_array();
  if (bad == r.workloads.end() && !empty && r.workloads.size() <= kMaxNodes) return;
  problems.add(Code::kInvalid,
               Problem{"bad_workload",
                       bad == r.workloads.end()
                           ? "\"workloads\" is an empty or overlong list"
                           : fmt::format("{} is not the name of a service", fleet::shown(*bad)),
                       "`clusterctl workload ls` lists the services", ""});
}

// Reads one line of free text.
std::string read_line(fleet::Problems& problems, const Json& body, const char* key,
                      size_t longest) {
  std::string text = problems.take(get_string(body, key));
  const bool plain =
      valid_utf8(text) &&
      std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; });
  if (plain && text.size() <= longest) return trim(text);
  problems.add(
      Code::kInvalid,
      Problem{fmt::format("bad_{}", key), fmt::format("\"{}\" is not one line of text", key),
              fmt::format("at most {} bytes, no control characters", longest), ""});
  return "";
}

void read_maintenance_fields(fleet::Problems& problems, const Json& body, Request& r) {
  r.reason = read_line(problems, body, "reason", 500);
  r.owner = read_line(problems, body, "owner", 100);
  r.lasts = read_duration(problems, body, "for");
  const std::string until = problems.take(get_string(body, "until"));
  if (until.empty()) return;
  const auto time = parse_time(until);
  if (time) {
    r.until = *time;
  } else {
    problems.add(
        Code::kInvalid,
        Problem{"bad_until", fmt::format("\"until\" has to be a time, not {}", fleet::shown(until)),
                "a time like 2026-11-30T22:00:00Z or 2026-11-30T23:00:00+01:00", ""});
  }
}

}  // namespace

Result<Limits> parse_limits(const Json& body) {
  fleet::Problems problems;
  Limits out{read_duration(problems, body, "timeout"),
             read_duration(problems, body, "silence_timeout")};
  if (!problems.empty()) return problems.refuse("nothing is done");
  return out;
}

Result<Request> parse_request(const Json& body) {
  if (!body.is_object())
    return fail(Code::kInvalid, "not_an_object",
                fmt::format("a job request must be a JSON object, not {}", body.type_name()));
  fleet::Problems problems;
  for (const auto& [key, value] : body.items())
    problems.take(check_keys(Json{{key, value}}, kKeys, "a job request"));
  Request r;
  r.kind = problems.take(get_string(body, "kind"));
  one_of(problems, r.kind, kind_names(), "unknown_kind", "kind of job");
  read_nodes(problems, body, r);
  r.host_group = problems.take(get_string(body, "host_group"));
  if (!r.host_group.empty()) problems.take(fleet::check_word(r.host_group, "host group"));
  r.capabilities = read_words(problems, body, "capabilities", "capability",
                              Problem{"too_many_capabilities", "too many capabilities",
                                      fmt::format("at most {}", fleet::kMaxListItems), ""});
  read_services(problems, body, r);
  read_bmcs(problems, body, r);
  read_workloads(problems, body, r);
  const std::string availability = problems.take(get_string(body, "availability"));
  if (!availability.empty()) {
    one_of(problems, availability, fleet::all_words<fleet::Availability>(), "unknown_word",
           "value of availability");
    r.availability = fleet::from_word<fleet::Availability>(availability);
  }
  const auto vars = get_object(body, "vars");
  if (!vars)
    problems.add(vars.error());
  else if (auto fine = fleet::check_vars(*vars, "vars", fleet::kMaxRequestVarsBytes); !fine)
    problems.add(fine.error());
  else
    r.vars = *vars;
  r.selector = problems.take(get_string(body, "selector"));
  if (auto selector = fleet::Selector::parse(r.selector); !selector) problems.add(selector.error());
  r.level = problems.take(get_string(body, "level", "state"));
  one_of(problems, r.level, kLevels, "unknown_word", "level");
  r.if_busy = problems.take(get_string(body, "if_busy", "queue"));
  one_of(problems, r.if_busy, {"queue", "refuse"}, "unknown_word", "value of if_busy");
  r.force = problems.take(get_bool(body, "force"));
  r.powered_off = problems.take(get_bool(body, "powered_off"));
  r.allow_outage = problems.take(get_bool(body, "allow_outage"));
  r.keep_existing = problems.take(get_bool(body, "keep_existing"));
  r.wipe = problems.take(get_bool(body, "wipe"));
  r.controller_host = problems.take(get_bool(body, "controller_host"));
  r.keep_on_failure = problems.take(get_bool(body, "keep_on_failure"));
  r.dry_run = problems.take(get_bool(body, "dry_run"));
  r.look = problems.take(get_bool(body, "look"));
  r.timeout = read_duration(problems, body, "timeout");
  r.silence_timeout = read_duration(problems, body, "silence_timeout");
  read_rolling(problems, body, r);
  for (const PlainField& f : kPlainFields) {
    const std::string key(field_name(f.field));
    if (f.text) r.*f.text = problems.take(get_string(body, key));
    if (f.flag) r.*f.flag = problems.take(get_bool(body, key));
  }
  read_maintenance_fields(problems, body, r);
  if (problems.empty()) check_request_fields(problems, r);
  if (problems.empty()) problems.take(check_choice_of_job(body, r));
  if (!problems.empty()) return problems.refuse("the request is refused");
  return r;
}

Json to_json(const Request& r) {
  Json out{{"kind", r.kind}};
  if (!r.nodes.empty()) out["nodes"] = r.nodes.get();
  if (!r.host_group.empty()) out["host_group"] = r.host_group;
  if (!r.capabilities.empty()) out["capabilities"] = r.capabilities;
  if (r.availability) out["availability"] = fleet::word(*r.availability);
  if (!r.vars.empty()) out["vars"] = r.vars;
  if (!r.selector.empty()) out["selector"] = r.selector;
  if (kind_of(r.kind).takes.has(Field::kLevel)) out["level"] = r.level;
  if (r.force) out["force"] = true;
  if (r.powered_off) out["powered_off"] = true;
  if (r.allow_outage) out["allow_outage"] = true;
  if (r.keep_existing) out["keep_existing"] = true;
  if (r.wipe) out["wipe"] = true;
  if (r.controller_host) out["controller_host"] = true;
  if (r.keep_on_failure) out["keep_on_failure"] = true;
  if (r.if_busy != "queue") out["if_busy"] = r.if_busy;
  if (r.dry_run) out["dry_run"] = true;
  if (r.timeout) out["timeout"] = r.timeout->count();
  if (r.silence_timeout) out["silence_timeout"] = r.silence_timeout->count();
  if (!r.max_unavailable.empty()) out["max_unavailable"] = r.max_unavailable;
  if (r.max_failures != 1) out["max_failures"] = r.max_failures;
  if (r.canary > 0) out["canary"] = r.canary;
  if (r.drain != "auto") out["drain"] = r.drain;
  if (r.accept_downtime) out["accept_downtime"] = true;
  if (r.always) out["always"] = true;
  if (r.deadline) out["deadline"] = *r.deadline;
  if (!r.services.empty()) out["services"] = r.services;
  if (!r.bmcs.empty()) out["bmcs"] = r.bmcs;
  if (!r.workloads.empty()) out["workloads"] = r.workloads;
  if (!r.version.empty()) out["version"] = r.version;
  for (const PlainField& f : kPlainFields) {
    if (f.given(r)) out[std::string(field_name(f.field))] = f.text ? Json(r.*f.text) : Json(true);
  }
  if (!r.reason.empty()) out["reason"] = r.reason;
  if (!r.owner.empty()) out["owner"] = r.owner;
  if (r.until) out["until"] = format_time(*r.until);
  if (r.lasts) out["for"] = r.lasts->count();
  return out;
}

Request pinned(const Request& request, const Plan& plan, const fleet::Snapshot& snapshot) {
  Request out = request;
  const Kind& kind = kind_of(request.kind);
  if (!out.from_backup.empty()) {
    const auto backup = fleet::find_backup(fleet::backups_of(snapshot), out.from_backup);
    if (backup) out.from_backup = (*backup)->id;
  }
  if (kind.targets == Targets::kManagers || kind.keeps_named_nodes) return out;
  if (kind.targets == Targets::kReplacements) {
    out.nodes.clear();
    fleet::Problems none;
    for (const auto& [name, node] : fleet::NameIndex(snapshot).find_all(request.nodes, none))
      out.nodes.push_back(node->name);
    return out;
  }
  if (kind.targets == Targets::kPair) {
    for (std::string* ref : {&out.nodes[0], &out.with}) {
      if (const auto node = snapshot.find(*ref)) *ref = (*node)->name;
    }
    return out;
  }
  // A group that only selected the nodes must go: next to names, it would reassign them.
  if (kind.group_selects && !reassigns(out)) out.host_group.clear();
  out.skip_dead = skips_dead(request);
  out.all = false;
  out.nodes.clear();
  out.selector.clear();
  for (const std::string& id : plan.targets) {
    const auto it = snapshot.nodes.find(id);
    if (it != snapshot.nodes.end()) out.nodes.push_back(it->second.name);
  }
  return out;
}

}  // namespace clusterctl::plan
