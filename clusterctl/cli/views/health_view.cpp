#include "cli/views/health_view.h"

#include <algorithm>
#include <cctype>
#include <format>
#include <set>
#include <utility>

#include "base/ids.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// The first row that fits a request counts. An empty kind or flag fits any.
struct CostRule {
  std::string_view kind, flag, text;
  bool grave = false;
};
constexpr CostRule kCostRules[] = {
    {"decommission", "powered_off",
     "the node loses its membership for good, and a new commission deletes its containers", true},
    {"decommission", "", "it deletes the node's containers", true},
    {"", "allow_outage", "the cluster has no majority while a manager is worked on", true},
    {"power-cycle", "", "whatever still runs on the machine stops without warning"},
    {"update", "", "it may drain the nodes and restart their services"},
    {"service-upgrade", "", "it restarts the service on every node that it upgrades"},
    {"drain", "", "it moves the tasks off the nodes"},
};

std::string folded_finding_text(const Json& finding) {
  const std::string range = text(finding, "range"), detail = text(finding, "detail");
  return std::format("{}{}: {}{}", text(finding, "code"), range.empty() ? "" : " on " + range,
                     text(finding, "title"), detail.empty() ? "" : " (" + detail + ")");
}

Lines whole_row(const Json& row, Time now, int width, bool color) {
  constexpr size_t kValueColumn = 10;
  const std::string severity = text(row, "severity");
  Lines out = wrap_text(in_color_of(severity, text(row, "code"), color) + " ",
                        std::format("({}): {}", severity, text(row, "title")), {width, 4});
  const auto add = [&](std::string_view label, const std::string& words) {
    append_lines(out, wrap_text(std::format("  {:<8}", label), words, {width, kValueColumn}));
  };
  const size_t nodes = field(row, "nodes").size();
  add("nodes:", text(row, "range") + (nodes > 1 ? " (" + count(nodes, "node") + ")" : ""));
  add("since:",
      std::format("{} ({})", short_time(field(row, "since")), ago(field(row, "since"), now)));
  add("found:", text(row, "detail"));
  add("down:", text(row, "down"));
  for (const Json& finding : field(row, "folded")) add("also:", folded_finding_text(finding));
  add("job:", width > 0 ? short_ulid(text(row, "job")) : text(row, "job"));
  const Json& remedies = field(row, "remedies");
  const auto repeats_advice = [&](const Json& one) {
    return text(one, "after") == text(row, "advice");
  };
  if (std::none_of(remedies.begin(), remedies.end(), repeats_advice))
    add("advice:", text(row, "advice"));
  bool has_remedy = false;
  std::set<Json> fixed;  // A remedy for other nodes is needed too, and is no second choice.
  for (const Json& remedy : remedies) {
    add("first:", text(remedy, "after"));
    std::string_view label = label_of_remedy(remedy);
    const bool gives_up_node = field(field(remedy, "request"), "powered_off") == true;
    if (label == "fix:") {
      const Json& nodes = field(remedy, "nodes");
      const bool is_for_others = !nodes.empty() && !fixed.empty() &&
                                 std::none_of(nodes.begin(), nodes.end(), [&](const Json& node) {
                                   return fixed.contains(node);
                                 });
      if ((std::exchange(has_remedy, true) && !is_for_others) || gives_up_node) label = "or:";
      fixed.insert(nodes.begin(), nodes.end());
    }
    out.push_back(std::format("  {:<8}{}", label, text(remedy, "command")));
    if (const RemedyCost cost = cost_of_remedy(remedy); !cost.text.empty())
      add("", "cost: " + cost.text);
  }
  append_lines(out, second_choice("  or:     ", row, {width, kValueColumn}));
  if (field(row, "muted").is_object()) add("muted:", mute_text(field(row, "muted")));
  return out;
}

}  // namespace

std::string in_color_of(const std::string& level, const std::string& text, bool color) {
  if (!color || level == "note") return text;
  const int code = level == "ok" ? 32 : level == "warning" ? 33 : level == "critical" ? 31 : 35;
  return std::format("\x1b[{}m{}\x1b[0m", code, text);
}

std::string verdict_lead(const std::string& verdict, bool color) {
  std::string word = verdict;
  for (char& c : word) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return in_color_of(verdict, word, color) + ": ";
}

std::string facts_age(const Json& health) {
  const Json& looks = field(health, "looks");
  const Time now = parse_time(text(health, "time")).value_or(Time{});
  Lines parts;
  for (const std::string group : {"managers", "workers"}) {
    if (const std::string age = ago(field(looks, group + "_seen"), now); !age.empty())
      parts.push_back(std::format("{} {}", group, age));
  }
  if (parts.empty()) return "";
  return join(parts, ", ") + (field(looks, "enabled") == false ? "; looks are turned off" : "");
}

std::string mute_text(const Json& mute) {
  return std::format("until {} by {}: {}", short_time(field(mute, "until")), text(mute, "by"),
                     text(mute, "reason"));
}

std::string_view label_of_remedy(const Json& remedy) {
  if (field(remedy, "only_shows") != true) return text(remedy, "after").empty() ? "fix:" : "then:";
  const bool is_job = field(remedy, "request").is_object() || text(remedy, "action") == "scan";
  return is_job ? "check:" : "show:";
}

Lines second_choice(const std::string& lead, const Json& row, const Margins& margins) {
  const std::string sentence = text(row, "otherwise");
  return sentence.empty() ? Lines() : wrap_sentence(lead, sentence, margins);
}

RemedyCost cost_of_remedy(const Json& remedy) {
  const Json& request = field(remedy, "request");
  for (const CostRule& rule : kCostRules) {
    if ((rule.kind.empty() || text(request, "kind") == rule.kind) &&
        (rule.flag.empty() || field(request, rule.flag) == true))
      return {std::string(rule.text), rule.grave};
  }
  return {};
}

std::string health_text(const Json& health, int width, bool color) {
  std::string summary = text(health, "summary");
  std::ranges::replace(summary, '|', '/');  // Monitoring systems read figures after a bar.
  Lines out{verdict_lead(text(health, "verdict"), color) + summary};
  const Time now = parse_time(text(health, "time")).value_or(Time{});
  for (const char* list : {"checks", "notes"}) {
    for (const Json& row : field(health, list)) {
      out.emplace_back();
      append_lines(out, whole_row(row, now, width, color));
    }
  }
  const Lines observed = wrap_text("Observed: ", facts_age(health), {width, 2});
  if (!observed.empty() && out.size() > 1) out.emplace_back();
  append_lines(out, observed);
  return lines_text(out);
}

}  // namespace clusterctl::cli
