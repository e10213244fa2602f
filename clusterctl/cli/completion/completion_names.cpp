#include "cli/completion/completion_names.h"

#include <algorithm>
#include <set>

#include "base/plain_names.h"
#include "base/strings.h"
#include "cli/commands/job/kinds.h"
#include "cli/context_file.h"
#include "cli/text.h"
#include "cli/views/node_row.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

// The first matching row wins. An empty noun or command matches any. Whatever takes nodes here also
// accepts ranges of them.
struct Place {
  std::string_view noun, command, option;
  NameKind name_kind;
};
constexpr Place kPlaces[] = {
    {"node", "add", "NAME", NameKind::kNone},
    {"node", "rename", "NEW", NameKind::kNone},
    {"node", "label", "NAMES", NameKind::kNodesOrLabels},
    {"node", "replace", "--with", NameKind::kNodes},
    {"node", "accept", "NAMES", NameKind::kNodesToAccept},
    {"node", "reject", "NAMES", NameKind::kNodesToReject},
    {"node", "rm", "NAMES", NameKind::kNotCommissioned},
    {"node", "disk", "NAME", NameKind::kCommissioned},
    {"node", "", "NAMES", NameKind::kNodes},
    {"node", "", "NAME", NameKind::kNodes},
    {"node", "", "OLD", NameKind::kNodes},
    {"node", "", "--label", NameKind::kLabels},
    {"context", "", "NAME", NameKind::kContexts},
    {"context", "", "NAMES", NameKind::kContexts},
    {"global", "", "NAMES", NameKind::kVariables},
    {"global", "", "VARIABLES", NameKind::kAssignments},
    {"inventory", "", "--host", NameKind::kNodes},
    {"cluster", "recover", "--from", NameKind::kCommissioned},
    {"cluster", "token", "NAMES", NameKind::kTokens},
    {"controller", "rm", "NAME", NameKind::kControllers},
    {"bmc", "update", "NAME", NameKind::kBmcs},
    {"bmc", "rm", "NAMES", NameKind::kBmcs},
    {"health", "mute", "CODE", NameKind::kFailingChecks},
    {"health", "unmute", "CODE", NameKind::kMutedChecks},
    {"health", "", "CODE", NameKind::kChecks},
    {"workload", "", "SERVICE", NameKind::kWorkloads},
    {"workload", "move", "--to", NameKind::kCommissioned},
    {"workload", "move", "--from", NameKind::kCommissioned},
    {"", "", "--leave-data", NameKind::kWorkloads},
    {"", "", "--context", NameKind::kContexts},
    {"", "", "--node", NameKind::kNodes},
    {"", "", "--host-group", NameKind::kGroups},
    {"", "", "--capability", NameKind::kCapabilities},
    {"", "", "--capabilities", NameKind::kCapabilities},
    {"", "", "--selector", NameKind::kSelectors},
    {"", "", "--filter node=", NameKind::kNodes},
    {"", "", "--filter name=", NameKind::kNodes},
    {"", "", "--filter group=", NameKind::kGroups},
    {"", "", "--filter capability=", NameKind::kCapabilities},
    {"", "", "--to-revision", NameKind::kRevisions},
    {"service", "", "NAME", NameKind::kServices},
    {"", "", "--service", NameKind::kServices},
    {"", "", "JOB", NameKind::kJobs},
    {"", "", "PLAN", NameKind::kPlans},
};

constexpr const char* kMany = "200";

Json ask(client::RestClient& rest, const std::string& path,
         std::vector<std::pair<std::string, std::string>> query = {}) {
  auto answer = rest.send({"GET", path, std::move(query), std::nullopt, {}});
  return answer ? std::move(answer->json) : Json();
}

// Nodes are sorted by name, so request the page that starts at the typed prefix.
std::vector<std::pair<std::string, std::string>> page_at(const std::string& word) {
  std::vector<std::pair<std::string, std::string>> query{{"limit", kMany}};
  std::string after = lower(word);
  if (!after.empty() && after.back() > ' ') {
    --after.back();
    query.emplace_back("after", after + "~");
  }
  return query;
}

// Returns true if the command can act on the node.
bool is_for(NameKind name_kind, const Json& node) {
  const std::string acceptance = text(field(node, "spec"), "acceptance");
  switch (name_kind) {
    case NameKind::kNodesToAccept:
      return acceptance != "accepted";
    case NameKind::kNodesToReject:
      return acceptance != "rejected";
    case NameKind::kCommissioned:
      return is_commissioned(node);
    case NameKind::kNotCommissioned:
      return !is_commissioned(node);
    default:
      return true;
  }
}

std::vector<Candidate> nodes(client::RestClient& rest, const std::string& word,
                             NameKind name_kind = NameKind::kNodes) {
  std::vector<Candidate> out;
  const Json answer = ask(rest, "/v1/nodes", page_at(word));
  for (const Json& node : field(answer, "nodes")) {
    if (!is_for(name_kind, node)) continue;
    const std::string group =
        plain_name(NameOf::kHostGroup, text(field(node, "spec"), "host_group"));
    out.push_back({text(node, "name"), plain_lifecycle(text(field(node, "status"), "lifecycle")) +
                                           (group.empty() ? "" : ", " + group)});
  }
  return out;
}

// Offers "key=" until a key is typed, and then "key=value".
std::vector<Candidate> labels(client::RestClient& rest, const std::string& word) {
  std::set<std::string> found;
  const Json answer = ask(rest, "/v1/nodes", {{"limit", kMany}});
  for (const Json& node : field(answer, "nodes")) {
    const Json& all = field(field(node, "spec"), "labels");
    if (!all.is_object()) continue;
    for (const auto& [key, value] : all.items())
      found.insert(clean(key) + "=" + (word.starts_with(key + "=") ? text(value) : ""));
  }
  std::vector<Candidate> out;
  for (const std::string& label : found) out.push_back({label, ""});
  return out;
}

// A list route, with the members that supply each candidate and its description.
struct List {
  NameKind name_kind;
  const char *path, *key, *word, *about, *limit;
};
constexpr List kLists[] = {
    {NameKind::kJobs, "/v1/jobs", "jobs", "id", "title", "20"},
    {NameKind::kPlans, "/v1/plans", "plans", "id", "title", ""},
    {NameKind::kRevisions, "/v1/revisions", "revisions", "revision", "what", "20"},
    {NameKind::kServices, "/v1/services", "services", "name", "", ""},
    {NameKind::kTokens, "/v1/tokens", "tokens", "name", "kind", ""},
    {NameKind::kJoinTokens, "/v1/join-tokens", "tokens", "id", "state", ""},
    {NameKind::kControllers, "/v1/controllers", "controllers", "name", "role", ""},
    {NameKind::kBmcs, "/v1/bmcs", "bmcs", "name", "url", ""},
    {NameKind::kChecks, "/v1/health/checks", "checks", "code", "meaning", ""},
    {NameKind::kWorkloads, "/v1/workloads", "workloads", "name", "image", ""},
};

std::vector<Candidate> rows(client::RestClient& rest, const List& list) {
  std::vector<Candidate> out;
  const std::string limit = list.limit;
  std::vector<std::pair<std::string, std::string>> query;
  if (!limit.empty()) query.emplace_back("limit", limit);
  const Json answer = ask(rest, list.path, std::move(query));
  for (const Json& row : field(answer, list.key)) {
    const std::string state = list.name_kind == NameKind::kJobs ? text(row, "state") + ": " : "";
    out.push_back({text(row, list.word), state + text(row, list.about)});
  }
  return out;
}

std::vector<Candidate> failing_checks(client::RestClient& rest, bool only_muted) {
  std::vector<Candidate> out;
  std::set<std::string> offered;
  const Json answer =
      ask(rest, "/v1/health", {{"fields", "checks.code,checks.title,checks.muted"}});
  for (const Json& row : field(answer, "checks")) {
    if ((!only_muted || field(row, "muted").is_object()) &&
        offered.insert(text(row, "code")).second)
      out.push_back({text(row, "code"), text(row, "title")});
  }
  return out;
}

std::vector<Candidate> variables(client::RestClient& rest, const std::string& behind) {
  std::vector<Candidate> out;
  const Json answer = ask(rest, "/v1/globals");
  const Json& vars = field(answer, "vars");
  if (!vars.is_object()) return out;
  for (const auto& [name, value] : vars.items()) out.push_back({clean(name) + behind, ""});
  return out;
}

std::vector<Candidate> capabilities(client::RestClient& rest, std::string_view word) {
  const Json cluster = ask(rest, "/v1/cluster");
  const auto known = texts(field(cluster, "capabilities"));
  std::set<std::string> found(known.begin(), known.end());
  const Json answer = ask(rest, "/v1/nodes", {{"limit", kMany}});
  for (const Json& node : field(answer, "nodes")) {
    for (const std::string& name : texts(field(field(node, "spec"), "capabilities")))
      found.insert(name);
  }
  const auto plain = capabilities_to_show({found.begin(), found.end()});
  // A stored name is offered to those who have begun to type it.
  if (word.empty()) found.clear();
  found.insert(plain.begin(), plain.end());
  std::vector<Candidate> out;
  for (const std::string& name : found) out.push_back({name, ""});
  return out;
}

}  // namespace

NameKind name_kind_of(const std::string& noun, const std::string& command,
                      const std::string& option, const std::string& placeholder) {
  if (placeholder.starts_with("FILE") || placeholder == "DIR") return NameKind::kFiles;
  if (const JobKind* kind = job_kind_of_command(noun, command); kind && option == "NAMES")
    return kind->completes;
  const auto fits = [](std::string_view wanted, const std::string& is) {
    return wanted.empty() || wanted == is;
  };
  for (const Place& place : kPlaces) {
    if (fits(place.noun, noun) && fits(place.command, command) && place.option == option)
      return place.name_kind;
  }
  return NameKind::kNone;
}

std::vector<Candidate> fetch_names(NameKind name_kind, const std::string& word,
                                   client::RestClient& rest) {
  for (const List& list : kLists) {
    if (list.name_kind != name_kind) continue;
    auto out = rows(rest, list);
    if (name_kind == NameKind::kJobs)
      out.insert(out.begin(), {{"last", "the newest job"}, {"active", "the running job"}});
    return out;
  }
  switch (name_kind) {
    case NameKind::kNodes:
    case NameKind::kNodesToAccept:
    case NameKind::kNodesToReject:
    case NameKind::kCommissioned:
    case NameKind::kNotCommissioned:
      return nodes(rest, word, name_kind);
    case NameKind::kNodesOrLabels: {
      auto out = labels(rest, word);
      if (word.contains('=')) return out;
      for (Candidate& node : nodes(rest, word)) out.push_back(std::move(node));
      return out;
    }
    case NameKind::kSelectors:
    case NameKind::kLabels:
      return labels(rest, word);
    case NameKind::kGroups: {
      std::vector<Candidate> out;
      const Json answer = ask(rest, "/v1/cluster");
      const auto stored = texts(field(answer, "host_groups"));
      for (const std::string& name : plain_host_groups(stored)) out.push_back({name, ""});
      // A stored name is offered to those who have begun to type it.
      for (const std::string& name : stored) {
        if (!word.empty() && plain_name(NameOf::kHostGroup, name) != name)
          out.push_back({name, ""});
      }
      return out;
    }
    case NameKind::kCapabilities:
      return capabilities(rest, word);
    case NameKind::kFailingChecks:
    case NameKind::kMutedChecks:
      return failing_checks(rest, name_kind == NameKind::kMutedChecks);
    case NameKind::kVariables:
      return variables(rest, "");
    case NameKind::kAssignments:
      return variables(rest, "=");
    default:
      return {};
  }
}

std::vector<Candidate> context_names(const fs::path& file) {
  std::vector<Candidate> out;
  const auto contexts = read_contexts(file);
  if (!contexts) return out;
  for (const auto& [name, c] : contexts->contexts) out.push_back({name, join(c.servers, ",")});
  return out;
}

}  // namespace clusterctl::cli
