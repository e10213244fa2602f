#include "health/report.h"

#include <algorithm>
#include <format>
#include <map>
#include <tuple>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "health/finders.h"
#include "health/lasting_faults.h"
#include "plan/rules/shut_down.h"

namespace clusterctl::health {
namespace {

constexpr size_t kShownMessages = 3, kServicesInTitle = 3;
constexpr size_t kLongestRange = 40;

// Some finders ask what the others have found, so those that name nodes go first.
Findings find_all(const Facts& facts) {
  Findings out;
  if (plan::is_shut_down(facts.fleet)) {
    find_own_problems(facts, out);
    return out;
  }
  find_services(facts, out);
  for (const Check& check : checks()) {
    if (check.find && check.find != find_services) check.find(facts, out);
  }
  return out;
}

// Finds the finding that explains another one.
class Causes {
 public:
  explicit Causes(const Findings& findings) {
    for (const Finding& finding : findings)
      by_place_[{finding.node, finding.code}].push_back(&finding);
  }

  // The table has no cycle, so this ends.
  const Finding& root_of(const Finding& finding) const {
    for (const std::string_view code : check_with_code(finding.code).folds_under) {
      if (const Finding* cause = explaining(finding, finding.node, code)) return root_of(*cause);
    }
    const bool cut_off =
        std::ranges::count(check_with_code(finding.code).folds_under, code::kIsolated) > 0;
    const Finding* isolation = cut_off ? explaining(finding, nullptr, code::kIsolated) : nullptr;
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): no caller passes a temporary.
    return isolation ? *isolation : finding;
  }

 private:
  const Finding* explaining(const Finding& finding, const fleet::Node* node,
                            std::string_view code) const {
    const auto there = by_place_.find({node, code});
    if (there == by_place_.end() || (!node && code != code::kIsolated)) return nullptr;
    for (const Finding* other : there->second) {
      if (!check_with_code(other->code).explains_own_item_only || other->item == finding.item)
        return other;
    }
    return nullptr;
  }

  std::map<std::pair<const fleet::Node*, std::string_view>, std::vector<const Finding*>> by_place_;
};

Row& row_for(std::vector<Row>& rows, const Finding& finding) {
  const auto found = std::ranges::find_if(rows, [&](const Row& row) {
    return row.check->code == finding.code && row.subject == finding.subject;
  });
  if (found != rows.end()) return *found;
  Row& row = rows.emplace_back();
  row.check = &check_with_code(finding.code);
  row.subject = finding.subject;
  row.level = Level::kOk;
  return row;
}

bool risks_majority(const Row& row) {
  return row.check->code == code::kMajorityAtRisk ||
         std::ranges::any_of(row.folded, risks_majority);
}

void sort_rows(std::vector<Row>& rows) {
  const auto rank = [](const Row& row) {
    return std::tuple(row.mute.has_value(), row.level != Level::kCritical, !risks_majority(row),
                      row.check, row.subject);
  };
  std::ranges::sort(rows, {}, rank);
  for (Row& row : rows) {
    std::ranges::stable_sort(row.findings, [](const Finding& a, const Finding& b) {
      return a.node && b.node ? natural_less(a.node->name, b.node->name) : a.node && !b.node;
    });
    sort_rows(row.folded);
  }
}

std::vector<Row> fold(const Findings& findings) {
  const Causes causes(findings);
  std::vector<Row> rows;
  for (const Finding& finding : findings) {
    const Finding& root = causes.root_of(finding);
    Row& head = row_for(rows, root);
    Row& row = &root == &finding ? head : row_for(head.folded, finding);
    row.findings.push_back(finding);
    row.level = std::max(row.level, finding.level.value_or(row.check->level));
  }
  return rows;
}

Time since_of(const Row& row, const Memory& memory, Time now) {
  const auto known = memory.since.find(row.key());
  Time since = known == memory.since.end() ? now : known->second;
  for (const Finding& finding : row.findings)
    since = std::min(since, finding.since.value_or(since));
  return since;
}

// A node may have several rows. The first one that is an outage names its services, and is critical
// if one of them has no task left.
void add_down_services(std::vector<Row>& rows, const std::vector<DownService>& down) {
  if (down.empty()) return;
  std::map<const fleet::Node*, Row*> row_of_node;
  for (Row& row : rows) {
    for (const Finding& finding : row.findings) {
      if (row.check->outage) row_of_node.emplace(finding.node, &row);
    }
  }
  for (const DownService& one : down) {
    const auto row = row_of_node.find(one.node);
    if (row == row_of_node.end()) continue;
    row->second->down.push_back(one);
    if (!one.partly) row->second->level = Level::kCritical;
  }
}

std::set<std::string> items_of(const Findings& findings) {
  std::set<std::string> out;
  for (const Finding& finding : findings) out.insert(finding.item);
  out.erase("");
  return out;
}

std::string counted(size_t n, std::string_view one, std::string_view many) {
  return std::format("{} {}", n, n == 1 ? one : many);
}

// Says what was seen to be healthy, and what was left out.
std::string all_clear(const Facts& facts, size_t on_duty, size_t muted_rows) {
  size_t maintained = 0;
  for (const auto& [id, node] : facts.fleet.nodes)
    maintained +=
        node.status.lifecycle == fleet::Lifecycle::kMaintenance && !facts.busy.contains(id);
  std::vector<std::string> parts;
  if (muted_rows > 0) {
    parts.push_back(
        std::format("nothing is wrong but {}", counted(muted_rows, "muted check", "muted checks")));
  } else if (on_duty > 0) {
    parts.push_back(counted(on_duty, "node is", "nodes are") + " healthy");
  }
  if (!facts.busy.empty())
    parts.push_back("a job works on " + counted(facts.busy.size(), "node", "nodes"));
  if (maintained > 0)
    parts.push_back(counted(maintained, "node is", "nodes are") + " in maintenance");
  return parts.empty() ? "there is no cluster yet" : join(parts, "; ");
}

void conclude(const Facts& facts, Report& report) {
  size_t on_duty = 0, muted = 0;
  for (const auto& [id, node] : facts.fleet.nodes) on_duty += is_on_duty(facts, node);
  const Row* worst = nullptr;
  for (const Row& row : report.rows) {
    // A mute cannot make green what was not seen.
    if (row.mute && row.level != Level::kUnknown) {
      ++muted;
    } else if (!worst || row.level > worst->level) {
      worst = &row;
    }
  }
  if (plan::is_shut_down(facts.fleet) && (!worst || worst->level < Level::kCritical)) {
    report.verdict = Level::kUnknown;
    report.summary = "the cluster is shut down; clusterctl cluster start starts it";
    return;
  }
  if (!worst) {
    const bool exists = std::ranges::any_of(facts.fleet.nodes, [&](const auto& entry) {
      return entry.second.status.applied && (on_duty > 0 || facts.busy.contains(entry.first));
    });
    report.verdict = exists ? Level::kOk : Level::kUnknown;
    report.summary = all_clear(facts, on_duty, muted);
    return;
  }
  report.verdict = worst->level;
  report.summary = worst->line();
  const bool is_lost = worst->check->code == code::kMajorityLost;
  if (!is_lost && std::ranges::any_of(worst->folded, risks_majority))
    report.summary += ", so the majority is at risk";
  if (!worst->down.empty()) report.summary += "; " + down_sentence(worst->down);
  if (const size_t more = report.rows.size() - muted - 1; more > 0)
    report.summary += std::format(" (and {} more)", more);
}

}  // namespace

std::string Row::key() const {
  return subject.empty() ? std::string(check->code) : std::format("{}/{}", check->code, subject);
}

std::string Row::title() const {
  const std::string_view own = findings.empty() ? "" : findings.front().title;
  const std::string out =
      std::vformat(own.empty() ? check->title : own, std::make_format_args(subject));
  const std::string items =
      check->lists_items ? list_of_services(items_of(findings), kServicesInTitle) : "";
  return items.empty() ? out : out + ": " + items;
}

std::string Row::advice() const {
  return findings.front().advice.empty() ? std::string(check->advice) : findings.front().advice;
}

std::string Row::otherwise() const {
  return down.empty() ? findings.front().otherwise : other_choices(down);
}

std::set<std::string> Row::workloads() const {
  std::set<std::string> out = check->about_workloads ? items_of(findings) : std::set<std::string>();
  for (const Row& row : folded) out.merge(row.workloads());
  for (const DownService& one : down) out.insert(one.name);
  return out;
}

std::string Row::detail() const {
  std::set<std::string_view> known{""};
  std::vector<std::string> shown;
  for (const Finding& finding : findings) {
    if (known.insert(finding.message).second && shown.size() < kShownMessages)
      shown.push_back(truncate_utf8(finding.message, 500));
  }
  if (const size_t more = known.size() - 1 - shown.size(); more > 0)
    shown.push_back(std::format("and {} more", more));
  return join(shown, "; ");
}

std::vector<std::string> Row::nodes() const {
  std::vector<std::string> out;
  for (const Finding& finding : findings) {
    if (finding.node && (out.empty() || out.back() != finding.node->name))
      out.push_back(finding.node->name);
  }
  return out;
}

std::string Row::line() const {
  const std::vector<std::string> names = nodes();
  if (names.empty()) return title();
  const std::string range = join(name_ranges(names), ", ");
  const bool fits = range.size() <= kLongestRange || names.size() == 1;
  return std::format("{}: {}", fits ? range : counted(names.size(), "node", "nodes"), title());
}

bool Row::has_vanished(const fleet::Node* node) const {
  return std::ranges::any_of(folded, [&](const Row& row) {
    return row.check->code == code::kDisappeared &&
           std::ranges::count(row.findings, node, &Finding::node) > 0;
  });
}

std::set<std::string> Row::items() const {
  std::set<std::string> out;
  for (const Finding& f : findings)
    out.insert(std::format("{}/{}/{}", f.node ? f.node->id : "", f.subject, f.item));
  return out;
}

Report assess(const Facts& facts, const Memory& memory) {
  Report out;
  Findings findings = find_all(facts);
  keep_known_faults(facts, find_all, findings);
  find_data_alarms(facts, memory, findings);
  for (Row& row : fold(findings)) {
    row.since = since_of(row, memory, facts.now);
    for (Row& folded : row.folded) folded.since = row.since;
    const bool is_note = row.check->level == Level::kOk && row.level == Level::kOk;
    (is_note ? out.notes : out.rows).push_back(std::move(row));
  }
  sort_rows(out.rows);
  add_down_services(out.rows, find_down_services(facts, findings));
  for (const Mute& mute : memory.mutes) {
    const auto is_covered = [&](const Row& row) {
      return row.check->code != mute.code ||
             (row.level <= mute.level && std::ranges::includes(mute.items, row.items()));
    };
    if (mute.until <= facts.now || !std::ranges::all_of(out.rows, is_covered)) continue;
    for (Row& row : out.rows) {
      if (row.check->code == mute.code) row.mute = mute;
    }
  }
  sort_rows(out.rows);
  conclude(facts, out);
  return out;
}

}  // namespace clusterctl::health
