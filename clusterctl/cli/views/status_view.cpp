#include "cli/views/status_view.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/time.h"
#include "cli/text.h"
#include "cli/views/health_view.h"
#include "cli/views/status_parts.h"

namespace clusterctl::cli {
namespace {

// Each member says how many of the first rows or entries get that part.
struct Allowance {
  size_t rows, whole_texts, related, details, remedies;
  size_t running, failed, whole_jobs, warnings, whole_warnings;
  size_t gaps = 1, quorums = 1, overview = 1, list_titles = 1, notes = 1;
};

// While the text is too long, these steps lower one allowance after another to its floor.
struct Saving {
  size_t Allowance::* part;
  size_t floor;
};
constexpr Saving kSavings[] = {
    {&Allowance::whole_warnings, 0}, {&Allowance::warnings, 0},    {&Allowance::whole_jobs, 0},
    {&Allowance::failed, 1},         {&Allowance::running, 2},     {&Allowance::whole_texts, 1},
    {&Allowance::gaps, 0},           {&Allowance::notes, 0},       {&Allowance::failed, 0},
    {&Allowance::running, 0},        {&Allowance::whole_texts, 0}, {&Allowance::related, 1},
    {&Allowance::quorums, 0},        {&Allowance::details, 1},     {&Allowance::remedies, 3},
    {&Allowance::rows, 3},           {&Allowance::remedies, 1},    {&Allowance::rows, 1},
    {&Allowance::list_titles, 0},    {&Allowance::overview, 0},    {&Allowance::related, 0},
    {&Allowance::details, 0},        {&Allowance::remedies, 0},    {&Allowance::rows, 0},
};

Lines note_lines(const Json& notes, int width) {
  if (!notes.is_array() || notes.empty()) return {};
  const std::string more = notes.size() > 1 ? std::format(" (and {} more)", notes.size() - 1) : "";
  return wrap_text("Note: ", text(notes[0], "title") + more + "; see clusterctl health",
                   {width, 2, 2});
}

class StatusPage {
 public:
  StatusPage(const Json& status, const Screen& screen, bool color)
      : width_(screen.width),
        running_(status_jobs("Running jobs", field(status, "running_jobs"), screen, color)),
        failed_(status_jobs("Failed jobs", field(status, "failed_jobs"), screen, color)),
        warnings_(status_warnings(status, screen)),
        quorums_(status_quorums(status, screen.width)) {
    const Json& health = field(status, "health");
    const Time now = parse_time(text(health, "time")).value_or(Time{});
    verdict_ = wrap_text(verdict_lead(text(health, "verdict"), color), text(health, "summary"),
                         {width_, 0, 1});
    for (const Json& row : field(health, "checks"))
      rows_.push_back(status_row(row, now, width_, color));
    overview_ = status_overview(status, now, width_);
    notes_ = note_lines(field(health, "notes"), width_);
  }

  Allowance everything() const {
    const size_t rows = rows_.size(), warnings = warnings_.entries.size();
    const size_t running = running_.entries.size(), failed = failed_.entries.size();
    return {rows,     rows,    rows, rows, rows, running, failed, std::max(running, failed),
            warnings, warnings};
  }

  Lines lines(const Allowance& allowed, bool shortened) const {
    Lines out = verdict_;
    const auto add = [&](const Lines& block) {
      if (!block.empty() && allowed.gaps > 0) out.emplace_back();
      append_lines(out, block);
    };
    add(row_lines(allowed));
    if (allowed.notes > 0) add(notes_);
    if (allowed.overview > 0) add(overview_);
    if (allowed.quorums > 0) add(quorums_);
    if (allowed.list_titles > 0) {
      Lines lists = list_lines(running_, allowed.running, allowed.whole_jobs);
      append_lines(lists, list_lines(failed_, allowed.failed, allowed.whole_jobs));
      append_lines(lists, list_lines(warnings_, allowed.warnings, allowed.whole_warnings));
      const bool only_counts = allowed.running + allowed.failed + allowed.warnings == 0;
      add(only_counts ? wrap_text("", join(lists, "; "), {width_}) : lists);
    }
    const auto has_gap = [](const std::string& line) { return line.find("…") != line.npos; };
    if (width_ > 0 && (shortened || std::ranges::any_of(out, has_gap))) {
      add(wrap_text("", "For the rest, run clusterctl health or clusterctl status -o wide.",
                    {width_, 0, 2}));
    }
    return out;
  }

 private:
  Lines row_lines(const Allowance& allowed) const {
    Lines out;
    for (size_t i = 0; i < allowed.rows; ++i) {
      const StatusRow& row = rows_[i];
      const auto form = i < allowed.whole_texts ? &Wording::whole : &Wording::brief;
      append_lines(out, row.head);
      if (i < allowed.details) append_lines(out, row.detail.*form);
      if (i < allowed.related) append_lines(out, row.related.*form);
      if (i < allowed.remedies) append_lines(out, row.remedy);
    }
    if (allowed.rows < rows_.size())
      out.push_back("… and " + count(rows_.size() - allowed.rows, "more check"));
    return out;
  }

  static Lines list_lines(const StatusList& list, size_t shown, size_t whole) {
    if (list.total == 0) return {};
    if (shown == 0) return {std::format("{}: {}", list.title, list.total)};
    Lines out{shown < list.total ? std::format("{} ({} of {}):", list.title, shown, list.total)
                                 : list.title + ":"};
    for (size_t i = 0; i < shown; ++i)
      append_lines(out, i < whole ? list.entries[i].whole : list.entries[i].brief);
    return out;
  }

  int width_;
  StatusList running_, failed_, warnings_;
  Lines quorums_, verdict_, notes_, overview_;
  std::vector<StatusRow> rows_;
};

}  // namespace

std::string status_text(const Json& status, const Screen& screen, bool color) {
  const StatusPage page(status, screen, color);
  Allowance allowed = page.everything();
  Lines lines = page.lines(allowed, false);
  if (screen.height == 0) return lines_text(lines);
  const auto height = static_cast<size_t>(screen.height);
  for (const Saving& saving : kSavings) {
    size_t& part = allowed.*saving.part;
    while (lines.size() > height && part > saving.floor) {
      --part;
      lines = page.lines(allowed, true);
    }
  }
  return lines_text(lines);
}

}  // namespace clusterctl::cli
