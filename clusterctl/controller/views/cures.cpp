#include "controller/views/cures.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>

#include "ansible/ssh_args.h"
#include "base/name_ranges.h"
#include "base/strings.h"
#include "plan/plan.h"

namespace clusterctl::controller {
namespace {

// A request without its nodes, or the name of an action, and the nodes that it fits.
struct Cure {
  Json offer;
  std::string job;  // the job whose variables the request has, which a command cannot show
  std::vector<std::string> nodes;
};

constexpr std::array<std::pair<std::string_view, std::string_view>, 9> kCureOptions{{
    {"host_group", "--host-group"},
    {"capabilities", "--capabilities"},
    {"availability", "--availability"},
    {"version", "--version"},
    {"controller_host", "--controller-host"},
    {"keep_existing", "--keep-existing"},
    {"allow_outage", "--allow-outage"},
    {"force", "--force"},
    {"powered_off", "--i-have-powered-it-off"},
}};

std::string nodes_as_arguments(const std::vector<std::string>& names) {
  std::vector<std::string> words = name_ranges(names);
  for (std::string& word : words) word = ansible::shell_word(word);
  return join(words, " ");
}

std::string command_of(const Cure& cure) {
  const std::string nodes = nodes_as_arguments(cure.nodes);
  if (cure.offer.value("action", "") == "resume") return "clusterctl job resume " + cure.job;
  if (!cure.offer.contains("request"))
    return fmt::format("clusterctl node {} {}", plain_text(cure.offer["action"]), nodes);
  if (!cure.job.empty()) return "clusterctl job retry " + cure.job;
  const Json& request = cure.offer["request"];
  const std::string words = plan::command_words(plain_text(request["kind"]));
  std::string out = request.contains("services")
                        ? "clusterctl service upgrade " + plain_text(request["services"][0])
                        : fmt::format("clusterctl node {} {}", words, nodes);
  for (const auto& [key, option] : kCureOptions) {
    const auto value = request.find(key);
    if (value == request.end()) continue;
    out += fmt::format(" {}", option);
    if (value->is_boolean()) continue;
    const auto list = get_strings(request, key);
    out += " " + ansible::shell_word(list ? join(*list, ",") : plain_text(*value));
  }
  return out;
}

void add_cure(std::vector<Cure>& cures, Json offer, const health::Finding& finding,
              std::string job = "") {
  if (offer.contains("request")) {
    offer["request"].erase("nodes");
    if (offer["request"].contains("vars")) job = finding.job;
  }
  auto same =
      std::ranges::find_if(cures, [&](const Cure& c) { return c.offer == offer && c.job == job; });
  if (same == cures.end()) same = cures.insert(cures.end(), {std::move(offer), job, {}});
  // The findings are sorted by node.
  if (same->nodes.empty() || same->nodes.back() != finding.node->name)
    same->nodes.push_back(finding.node->name);
}

// The way out for a machine that an unfinished removal has switched off is to finish that removal.
void add_resumes(std::vector<Cure>& cures, const health::Row& row, const Remedies& remedies) {
  const auto is_for_the_dead = [](fleet::Remedy one) {
    return one == fleet::Remedy::kPowerCycle || one == fleet::Remedy::kRemoveAsDead;
  };
  if (std::ranges::none_of(row.check->remedies, is_for_the_dead)) return;
  for (const health::Finding& finding : row.findings) {
    const std::string job = finding.node ? remedies.removal_to_resume(*finding.node) : "";
    if (!job.empty())
      add_cure(cures, {{"label", "Resume job"}, {"action", "resume"}}, finding, job);
  }
}

// The request names its own nodes, which need not be those of the row.
Cure cure_elsewhere(const Json& request) {
  std::string label = plain_text(request["kind"]);
  label[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(label[0])));
  return {{{"label", label}, {"request", request}},
          "",
          get_strings(request, "nodes").value_or(std::vector<std::string>())};
}

// A command that takes one node becomes a loop, whose words are in the order of the row's nodes.
std::string fallback_command(const health::Row& row, const std::vector<std::string>& nodes) {
  const std::string_view pattern = row.check->fallback.command;
  const bool by_address = pattern.find("{addr}") != std::string_view::npos;
  std::map<std::string, std::string> addresses;
  for (const health::Finding& finding : row.findings) {
    if (finding.node) addresses[finding.node->name] = ansible::shell_word(finding.node->spec.addr);
  }
  std::vector<std::string> words;
  words.reserve(nodes.size());
  for (const std::string& name : nodes) words.push_back(by_address ? addresses[name] : name);
  const bool loops =
      words.size() > 1 && (by_address || pattern.find("{node}") != std::string_view::npos);
  const std::string first = words.empty() ? "NAME" : words.front(), each = loops ? "$n" : first;
  const std::string command =
      fmt::format(fmt::runtime(pattern), fmt::arg("first", first), fmt::arg("node", each),
                  fmt::arg("addr", each), fmt::arg("nodes", nodes_as_arguments(nodes)));
  return loops ? fmt::format("for n in {}; do {}; done", join(words, " "), command) : command;
}

Json fallback_cure(const health::Row& row) {
  const health::Fallback& fallback = row.check->fallback;
  const std::vector<std::string> nodes = row.nodes();
  Json out{{"label", fallback.label}, {"nodes", nodes}, {"command", fallback_command(row, nodes)}};
  if (!fallback.action.empty()) out["action"] = fallback.action;
  return out;
}

}  // namespace

Json cures_of(const health::Row& row, const Remedies& remedies) {
  std::vector<Cure> cures;
  add_resumes(cures, row, remedies);
  for (const health::Finding& finding : row.findings) {
    if (!finding.node || !finding.request.is_object()) continue;
    if (!finding.request.contains("nodes")) {
      add_cure(cures, {{"label", "Upgrade"}, {"request", finding.request}}, finding);
    } else if (&finding == &row.findings.front()) {  // The row shows only this one's advice.
      cures.push_back(cure_elsewhere(finding.request));
    }
  }
  for (const fleet::Remedy candidate : row.check->remedies) {
    for (const health::Finding& finding : row.findings) {
      if (!finding.node || (candidate == fleet::Remedy::kUpdate && row.has_vanished(finding.node)))
        continue;
      for (Json& offer : remedies.offer({candidate}, *finding.node, finding.job))
        add_cure(cures, std::move(offer), finding);
    }
  }
  Json out = Json::array();
  for (const Cure& cure : cures) {
    Json one = cure.offer;
    one["command"] = command_of(cure);
    one["nodes"] = cure.nodes;
    if (!cure.job.empty()) one["job"] = cure.job;
    if (one.contains("request") && !one["request"].contains("services"))
      one["request"]["nodes"] = cure.nodes;
    out.push_back(std::move(one));
  }
  // Nobody should be led to declare a machine dead just because no other cure fits at the moment.
  if (out.empty() || out[0].value("request", Json::object()).contains("powered_off"))
    out.insert(out.begin(), fallback_cure(row));
  return out;
}

}  // namespace clusterctl::controller
