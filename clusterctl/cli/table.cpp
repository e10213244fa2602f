#include "cli/table.h"

#include <algorithm>
#include <format>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

constexpr int kColumnGap = 2, kLeastFreeText = 17;
constexpr size_t kMostLinesInColumn = 3;

struct TonedWords {
  StateTone tone;
  std::string_view words;
};
// Allocated and active stay plain, because they say nothing about a node's health.
constexpr TonedWords kTonedWords[] = {
    {StateTone::kGood, " healthy succeeded leader reachable yes "},
    {StateTone::kBusy, " provisioning queued running starting preparing "},
    {StateTone::kWarning,
     " maintenance cancelled paused pending pause drain unknown expired revoked "},
    {StateTone::kBad, " failed interrupted unreachable disappeared rejected unhealthy no "},
};

using TableRow = std::vector<TableCell>;
using TableRows = std::vector<const TableRow*>;

struct TableColumn {
  size_t index = 0;
  std::string name, header;
  int widest = 0, width = 0;
  bool is_free_text = false, is_empty = true;
};

// Returns the width that a column needs without its few very long values.
int usual_width(std::vector<int> widths) {
  constexpr int kNeverLong = 20, kAlwaysLong = 40, kMuchLonger = 8;
  if (widths.empty()) return 0;
  std::ranges::sort(widths);
  const size_t few = std::min(widths.size() - 1, std::max<size_t>(1, widths.size() / 5));
  const int most =
      std::clamp(widths[widths.size() - 1 - few] + kMuchLonger, kNeverLong, kAlwaysLong);
  const auto longer = std::ranges::upper_bound(widths, most);
  return longer == widths.begin() ? 0 : *std::prev(longer);
}

// An age such as "(5m ago)" stays on one line. No cell has a control character of its own.
Lines wrap_with_whole_ages(std::string text, int width) {
  constexpr char kGlue = '\x01';
  for (size_t at = text.find(" ago)"); at != std::string::npos; at = text.find(" ago)", at))
    text[at] = kGlue;
  Lines lines = wrap_text("", text, {width});
  for (std::string& line : lines) std::ranges::replace(line, kGlue, ' ');
  return lines;
}

// Chooses the columns and their widths, and writes the rows.
class TableWriter {
 public:
  TableWriter(const Lines& headers, const TableLayout& layout, TableRows rows, int limit)
      : layout_(layout), rows_(std::move(rows)), limit_(limit) {
    for (size_t i = 0; i < headers.size(); ++i) shown_.push_back(measured(i, headers[i]));
    if (limit_ <= 0) return;
    std::ranges::stable_partition(shown_, [](const TableColumn& c) { return !c.is_free_text; });
    for (const std::string& name : order_of_leaving()) {
      if (spare() >= 0 || shown_.size() == 1) break;
      take_away(name);
    }
    share_spare_room();
    std::ranges::sort(below_, {}, &TableColumn::index);
  }

  TerminalTable write(bool color) {
    write_row([&](const TableColumn& c, int start) { put(c.header, start, StateTone::kPlain); });
    color_ = color;
    for (const TableRow* row : rows_) {
      Lines below;
      write_row([&](const TableColumn& c, int start) { put_cell(*row, c, start, below); });
      for (const TableColumn& c : below_) append_lines(below, lines_below((*row)[c.index], c));
      out_.text += lines_text(below);
    }
    return std::move(out_);
  }

 private:
  const std::string& text_of(const TableCell& cell) const {
    return limit_ > 0 ? cell.brief : cell.exact;
  }

  TableColumn measured(size_t index, const std::string& name) const {
    const auto shorter = layout_.short_headers.find(name);
    const bool is_short = limit_ > 0 && shorter != layout_.short_headers.end();
    TableColumn c{index, name, is_short ? shorter->second : name};
    c.is_free_text = limit_ > 0 && !name.empty() && name == layout_.free_text;
    std::vector<int> widths;
    for (const TableRow* row : rows_) {
      widths.push_back(display_width(text_of((*row)[index])));
      c.widest = std::max(c.widest, widths.back());
      c.is_empty = c.is_empty && text_of((*row)[index]) == "-";
    }
    const bool stays_whole = limit_ <= 0 || contains(layout_.kept_below, name);
    c.width = stays_whole ? c.widest : usual_width(std::move(widths));
    if (c.is_free_text) c.width = std::min(c.widest, kLeastFreeText);
    c.width = std::max(c.width, display_width(c.header));
    c.widest = std::max(c.widest, c.width);
    return c;
  }

  int spare() const {
    int left = limit_ + kColumnGap;
    for (const TableColumn& c : shown_) left -= c.width + kColumnGap;
    return left;
  }

  // A column without values goes first, since nothing is lost with it.
  Lines order_of_leaving() const {
    Lines order;
    for (const TableColumn& c : shown_) {
      if (c.is_empty && !rows_.empty() && contains(layout_.give_way, c.name))
        order.push_back(c.name);
    }
    append_lines(order, layout_.give_way);
    for (auto c = shown_.rbegin(); c != shown_.rend(); ++c) order.push_back(c->name);
    return order;
  }

  void take_away(const std::string& name) {
    const auto c = std::ranges::find(shown_, name, &TableColumn::name);
    if (c == shown_.end()) return;
    if (c->is_free_text || contains(layout_.kept_below, name) ||
        !contains(layout_.give_way, name)) {
      below_.push_back(*c);
    } else if (!c->is_empty) {
      out_.hidden.push_back(name);
    }
    shown_.erase(c);
  }

  // The free text takes what it can get. Another column grows only if all its values then fit.
  void share_spare_room() {
    for (auto c = shown_.rbegin(); c != shown_.rend(); ++c) {
      const int room = c->width + std::max(0, spare());
      if (c->is_free_text || c->widest <= room) c->width = std::min(c->widest, room);
    }
  }

  template <typename PutCell>
  void write_row(const PutCell& put_one) {
    int start = 0;
    for (const TableColumn& c : shown_) {
      put_one(c, start);
      start += c.width + kColumnGap;
    }
    out_.text += '\n';
    used_ = 0;
  }

  // Begins a new line if the text before has run into this column, or if this text is too long.
  void put(std::string text, int start, StateTone tone) {
    int width = display_width(text);
    if (limit_ > 0 && width > limit_) {
      text = fit(text, limit_);
      width = display_width(text);
      out_.shortened = true;
    }
    if (limit_ > 0) start = std::min(start, limit_ - width);
    if (used_ > 0 && used_ + kColumnGap > start) {
      out_.text += '\n';
      used_ = 0;
    }
    out_.text.append(static_cast<size_t>(start - used_), ' ');
    out_.text += in_state_tone(tone, text, color_);
    used_ = start + width;
  }

  void put_cell(const TableRow& row, const TableColumn& c, int start, Lines& below) {
    const TableCell& cell = row[c.index];
    const std::string& text = text_of(cell);
    if (!c.is_free_text || display_width(text) <= c.width) return put(text, start, cell.tone);
    const Lines lines = wrap_with_whole_ages(text, c.width);
    const auto sticks_out = [&](const std::string& line) { return display_width(line) > c.width; };
    if (lines.size() > kMostLinesInColumn || std::ranges::any_of(lines, sticks_out) ||
        text.contains("clusterctl "))
      return append_lines(below, lines_below(cell, c));
    for (const std::string& line : lines) put(line, start, cell.tone);
  }

  Lines lines_below(const TableCell& cell, const TableColumn& c) {
    if (cell.brief == "-") return {};
    const std::string lead = c.is_free_text ? "  " : "  " + lower(c.name) + ": ";
    const size_t indent = c.is_free_text ? 2 : 4, most = layout_.free_text_lines;
    Lines lines = wrap_sentence(lead, cell.brief, {limit_, indent});
    if (c.is_free_text && most > 0 && lines.size() > most) {
      lines = wrap_text(lead, cell.brief, {limit_, indent, most});
      out_.shortened = true;
    }
    for (std::string& line : lines) line = in_state_tone(cell.tone, line, color_);
    return lines;
  }

  const TableLayout& layout_;
  TableRows rows_;
  int limit_, used_ = 0;
  bool color_ = false;
  std::vector<TableColumn> shown_, below_;
  TerminalTable out_;
};

TableRows pointers_to_rows(const std::vector<TableRow>& rows) {
  TableRows out;
  for (const TableRow& row : rows) out.push_back(&row);
  return out;
}

}  // namespace

StateTone tone_of_state(std::string_view state) {
  const std::string word = " " + lower(state.substr(0, state.find_first_of(" :,"))) + " ";
  for (const TonedWords& row : kTonedWords) {
    if (row.words.contains(word)) return row.tone;
  }
  return StateTone::kPlain;
}

std::string in_state_tone(StateTone tone, const std::string& text, bool color) {
  constexpr int kAnsiCodes[] = {0, 32, 36, 33, 31};
  if (!color || tone == StateTone::kPlain) return text;
  return std::format("\x1b[{}m{}\x1b[0m", kAnsiCodes[static_cast<size_t>(tone)], text);
}

void Table::add(std::vector<std::string> cells) {
  add_cells(std::vector<TableCell>(cells.begin(), cells.end()));
}

void Table::add_cells(std::vector<TableCell> cells) {
  cells.resize(headers_.size(), TableCell(""));
  for (size_t i = 0; i < cells.size(); ++i) {
    TableCell& cell = cells[i];
    const bool same = cell.brief == cell.exact;
    cell.exact = cell.exact.empty() ? "-" : clean(cell.exact);
    cell.brief = same ? cell.exact : cell.brief.empty() ? "-" : clean(cell.brief);
    const std::string& header = headers_[i];
    if (cell.tone == StateTone::kPlain &&
        (header == "STATE" || header == "STATUS" || header == "RESULT"))
      cell.tone = tone_of_state(cell.exact);
  }
  rows_.push_back(std::move(cells));
}

std::string Table::render(int limit) const {
  if (limit > 0) return for_terminal(limit, false).text;
  return TableWriter(headers_, layout_, pointers_to_rows(rows_), 0).write(false).text;
}

TerminalTable Table::for_terminal(int limit, bool color) const {
  TableRows rows = pointers_to_rows(rows_);
  const auto key = std::ranges::find(headers_, layout_.sorted_by);
  if (!layout_.sorted_by.empty() && key != headers_.end()) {
    const auto index = static_cast<size_t>(key - headers_.begin());
    std::ranges::stable_sort(rows, [index](const TableRow* a, const TableRow* b) {
      return natural_less((*a)[index].exact, (*b)[index].exact);
    });
  }
  return TableWriter(headers_, layout_, std::move(rows), limit).write(color);
}

}  // namespace clusterctl::cli
