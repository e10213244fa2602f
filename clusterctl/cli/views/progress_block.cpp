// Builds the block of Progress that a terminal redraws: the stage, its time and its nodes.
#include <algorithm>
#include <format>

#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"
#include "cli/views/progress.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kLeastRemainingRows = 4;  // a long sentence and the count of the others

std::string time_in_stage(const std::optional<Time>& start, const std::optional<Time>& t) {
  return format_duration(start && t ? *t - *start : std::chrono::milliseconds{0});
}

}  // namespace

std::string Progress::headline(Ms now) const {
  const auto daemon_now = epoch_ ? std::optional(*epoch_ + now) : std::nullopt;
  std::string out = stage_.batch > 0 ? std::format("batch {}, ", stage_.batch) : "";
  out += plain_stage(stage_.name) + "  " +
         time_in_stage(stage_.start, stage_.end ? stage_.end : daemon_now);
  if (!stage_.task.empty())
    out += "  " + (stage_.service.empty() ? "" : stage_.service + ": ") + stage_.task;
  return out;
}

// Nodes that a drain waits for come first.
std::vector<Progress::Row> Progress::rows_by_node() const {
  size_t width = 0;
  for (const auto& [name, node] : stage_.nodes) width = std::max(width, name.size());
  std::vector<Row> rows;
  for (const auto& [name, node] : stage_.nodes) {
    std::string doing = "waiting";
    if (!node.failure.empty()) {
      doing = "failed   " + node.failure;
    } else if (node.last) {
      doing = std::format("{:<7}  {}{}", time_in_stage(stage_.start, node.last),
                          node.open.empty() ? node.latest : node.open.front(),
                          node.changed > 0 ? std::format(" ({} changed)", node.changed) : "");
    }
    rows.push_back({std::format("  {:<{}}  {}", name, width, doing),
                    node.remaining.empty() ? nullptr : &node, 1});
  }
  std::ranges::stable_partition(rows, [](const Row& row) { return row.held_up != nullptr; });
  return rows;
}

// The first node that a drain waits for comes first, then the services, then the failures.
std::vector<Progress::Row> Progress::rows_by_activity(size_t names_width) const {
  std::vector<Remark> working, failed;
  std::vector<Row> rows;
  for (const auto& [name, node] : stage_.nodes) {
    if (!node.failure.empty()) {
      failed.push_back({name, "failed: " + node.failure});
    } else if (node.remaining.empty()) {
      const std::string& task = node.open.empty() ? node.latest : node.open.front();
      working.push_back({name, !node.last             ? "waiting"
                               : node.service.empty() ? task
                                                      : node.service});
    } else if (rows.empty()) {
      rows.push_back({std::format("  {}: still runs tasks", name), &node, 1});
    } else {
      working.push_back({name, "still run tasks"});
    }
  }
  for (const RemarkGroup& group : group_remarks(working)) {
    rows.push_back({std::format("  {}: {}", brief_names_with_count(group.nodes, names_width),
                                group.first.message),
                    nullptr, group.nodes.size()});
  }
  for (const RemarkGroup& group : group_remarks(failed))
    rows.push_back({"  " + remark_text(group, names_width), nullptr, group.nodes.size()});
  return rows;
}

// Returns at most `limit` rows. Sentences are wrapped, because the reason stands at their end.
Lines Progress::remaining_rows(const Node& node, int width, size_t limit) {
  Lines rows;
  size_t shown = 0;
  for (const std::string& sentence : node.remaining) {
    const Lines wrapped = wrap_text("    ", sentence, {width, 6});
    const size_t count_row = shown + 1 < node.remaining_count ? 1 : 0;
    if (shown > 0 && rows.size() + wrapped.size() + count_row > limit) break;
    for (const std::string& row : wrapped) {
      if (rows.size() + count_row < limit) rows.push_back(row);
    }
    ++shown;
  }
  if (shown < node.remaining_count && rows.size() < limit)
    rows.push_back(std::format("    … and {} more", node.remaining_count - shown));
  return rows;
}

Lines Progress::block(int width, int max_lines, Ms now) const {
  Lines out;
  if (!stage_.open || max_lines < 2) return out;
  const auto height = static_cast<size_t>(max_lines);
  if (stage_.batch > 0 && job_nodes_ > 1 && height > kLeastRemainingRows + 2) {
    const auto done =
        std::ranges::count_if(done_, [&](const auto& n) { return !failed_.contains(n); });
    out.push_back(std::format("{} of {} nodes done{}", done, job_nodes_,
                              failed_.empty() ? "" : std::format(", {} failed", failed_.size())));
  }
  out.push_back(headline(now));
  const size_t room = height - out.size();
  const std::vector<Row> rows =
      stage_.nodes.size() <= room ? rows_by_node() : rows_by_activity(kShortestForm.names);
  // The tasks that drains wait for share the rows that the nodes leave free.
  const auto held_up = static_cast<size_t>(
      std::ranges::count_if(rows, [](const Row& r) { return r.held_up != nullptr; }));
  const size_t least = std::min(kLeastRemainingRows, room - std::min<size_t>(room, 2));
  const size_t share =
      std::max(least, (room - std::min(room, rows.size())) / std::max<size_t>(held_up, 1));
  size_t left = stage_.nodes.size();
  for (const Row& row : rows) {
    const Lines below = row.held_up ? remaining_rows(*row.held_up, width, share) : Lines{};
    if (out.size() + 1 + below.size() + (left > row.nodes ? 1 : 0) > height) break;
    out.push_back(row.text);
    append_lines(out, below);
    left -= row.nodes;
  }
  if (left > 0) out.push_back("  … and " + count(left, "more node"));
  for (std::string& line : out) line = fit(line, width);
  return out;
}

}  // namespace clusterctl::cli
