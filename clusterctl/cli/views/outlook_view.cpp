#include "cli/views/outlook_view.h"

#include <algorithm>
#include <array>
#include <format>

#include "base/byte_size.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

struct ShownOutcome {
  std::string_view code, words;
  StateTone tone;
  int rank;  // in a FittedText
};
constexpr std::array<ShownOutcome, 5> kShownOutcomes{{
    {"loses_data", "loses data", StateTone::kBad, -20},
    {"waits", "down until its node is back", StateTone::kWarning, -2},
    {"short_gap", "short gap", StateTone::kWarning, 0},
    {"stays_up", "stays up", StateTone::kGood, 12},
    {"not_running", "does not run", StateTone::kPlain, 12},
}};

ShownOutcome shown_outcome(std::string_view code) {
  const auto known = std::ranges::find(kShownOutcomes, code, &ShownOutcome::code);
  return known == kShownOutcomes.end() ? ShownOutcome{code, code, StateTone::kPlain, 0} : *known;
}

constexpr std::string_view kDeathHeading = "IF ITS NODE DIES";
constexpr std::array<ShownOutcome, 4> kShownDeaths{{
    {"starts_empty", "starts empty", StateTone::kBad, 0},
    {"waits", "stays down", StateTone::kWarning, 0},
    {"moves", "moves", StateTone::kPlain, 0},
    {"stays_up", "stays up", StateTone::kGood, 0},
}};

// Returns what a wait and a move cost a service with data, or "".
std::string prices_of(const Json& row) {
  Lines out;
  if (const int64_t seconds = number(field(row, "boot_seconds")); seconds > 0)
    out.push_back("the last boot of its node took " +
                  format_duration(std::chrono::seconds(seconds)));
  if (const std::string why = text(row, "not_moved"); !why.empty()) {
    out.push_back("it cannot move: " + why);
  } else if (const Json& bytes = field(row, "copy_bytes"); bytes.is_number()) {
    const bool has_seed = field(row, "seed") == true;
    out.push_back(std::format(
        "{} {}{}{}", text(row, "outcome") == "waits" ? "--move-data would copy" : "the move copies",
        has_seed ? "about " : "", format_bytes(number(bytes)), has_seed ? " into its seed" : ""));
  }
  return join(out, "; ");
}

// Each row has one line of columns, with its reason and its cure below.
class OutlookColumns {
 public:
  OutlookColumns(const Json& rows, const Viewport& viewport) : viewport_(viewport) {
    const int widest_name = viewport.width > 0 ? viewport.width * 2 / 5 : 80;
    bool has_deaths = false;
    for (const Json& row : rows) {
      if (const int width = display_width(name_of(row)); width <= widest_name)
        names_ = std::max(names_, width);
      outcomes_ = std::max(outcomes_, display_width(outcome_of(row)));
      nodes_ = std::max(nodes_, display_width(nodes_of(row)));
      has_deaths = has_deaths || !death_of(row).empty();
    }
    const int width = names_ + outcomes_ + nodes_ + display_width(kDeathHeading) + 6;
    deaths_fit_ = has_deaths && (viewport.width == 0 || width <= viewport.width);
  }

  std::string heading() const {
    return padded("SERVICE", names_) + padded("OUTCOME", outcomes_) +
           (deaths_fit_ ? padded("NODES", nodes_) + std::string(kDeathHeading) : "NODES");
  }

  Lines lines_of(const Json& row, const Brevity& brevity) const {
    Lines out = columns_of(row);
    const std::string cure = text(row, "cure");
    const bool is_plain = text(row, "outcome") == "stays_up" && cure.empty();
    if (!brevity.hints || (is_plain && !viewport_.verbose)) return out;
    append_lines(out, wrap_text("  why:  ", text(row, "why"), {viewport_.width, 8, brevity.lines}));
    if (const std::string prices = prices_of(row); !prices.empty())
      append_lines(out, wrap_text("  cost: ", prices, {viewport_.width, 8, brevity.lines}));
    if (!cure.empty()) append_lines(out, wrap_sentence("  fix:  ", cure, {viewport_.width, 8}));
    return out;
  }

 private:
  static std::string padded(const std::string& cell, int width) {
    return cell + std::string(static_cast<size_t>(width - display_width(cell)) + 2, ' ');
  }

  static std::string name_of(const Json& row) {
    return text(row, "name") + (text(row, "kind") == "container" ? " (container)" : "");
  }

  static std::string nodes_of(const Json& row) {
    const Lines nodes = texts(field(row, "nodes"));
    return nodes.empty() ? "-" : brief_names(nodes, 0);
  }

  std::string death_of(const Json& row) const {
    const auto known = std::ranges::find(kShownDeaths, text(row, "death"), &ShownOutcome::code);
    if (known == kShownDeaths.end()) return "";
    return in_state_tone(known->tone, std::string(known->words), viewport_.color);
  }

  std::string outcome_of(const Json& row) const {
    const std::string code = text(row, "outcome");
    return in_state_tone(shown_outcome(code).tone, outcome_words(code), viewport_.color) +
           (field(row, "refused") == true ? " (refused)" : "");
  }

  Lines columns_of(const Json& row) const {
    Lines out;
    const std::string name = name_of(row);
    if (display_width(name) > names_) out.push_back(name);
    const std::string start =
        padded(out.empty() ? name : "", names_) + padded(outcome_of(row), outcomes_);
    const Lines nodes = texts(field(row, "nodes"));
    const std::string all = nodes_of(row), death = death_of(row);
    if (deaths_fit_) {
      out.push_back(start + padded(all, nodes_) + (death.empty() ? "-" : death));
      return out;
    }
    const bool fits = viewport_.width == 0 || display_width(start + all) <= viewport_.width;
    out.push_back(start + (fits ? all : count(nodes.size(), "node")));
    if (!fits && (viewport_.verbose || nodes.size() == 1))
      append_lines(out, viewport_.paragraph("  on:   ", all));
    if (viewport_.verbose && !death.empty()) out.push_back("  if its node dies: " + death);
    return out;
  }

  Viewport viewport_;
  int names_ = 7, outcomes_ = 7, nodes_ = 5;  // The columns are at least as wide as their headers.
  bool deaths_fit_ = false;
};

}  // namespace

std::string outcome_words(const std::string& outcome) {
  return std::string(shown_outcome(outcome).words);
}

void add_outlook(FittedText& out, const Json& rows, bool asks) {
  if (!rows.is_array() || rows.empty()) return;
  const OutlookColumns columns(rows, out.viewport());
  out.add_lines({columns.heading()});
  for (const Json& row : rows) {
    const auto entry = [&](const Brevity& brevity) { return columns.lines_of(row, brevity); };
    const std::string outcome = text(row, "outcome");
    if (&row == &rows.front() || (asks && outcome == "loses_data")) {
      out.add_essential(entry);
    } else {
      out.add_optional(shown_outcome(outcome).rank, "service", entry);
    }
  }
}

std::string outlook_text(const Json& rows, const Viewport& viewport) {
  FittedText out(viewport);
  add_outlook(out, rows);
  return out.str();
}

}  // namespace clusterctl::cli
