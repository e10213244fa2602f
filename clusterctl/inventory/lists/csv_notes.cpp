#include "inventory/lists/csv_notes.h"

#include <format>

namespace clusterctl::inventory {
namespace {

constexpr size_t kMostNamedInNote = 20;

void note_items(ListedMachines& out, std::string_view lead, const std::vector<std::string>& items) {
  if (!items.empty()) out.note(std::format("{}: {}", lead, first_few(items, kMostNamedInNote)));
}

}  // namespace

void note_columns(const std::vector<CsvColumn>& columns,
                  const std::vector<std::vector<std::string>>& samples, ListedMachines& out) {
  using enum CsvColumn::Kind;
  std::vector<std::string> labels, secrets, unusable, records, of_record, guesses;
  for (size_t i = 0; i < columns.size(); ++i) {
    const CsvColumn& c = columns[i];
    if (samples[i].empty()) continue;
    const std::string title =
        c.title.empty() ? std::format("column {}", i + 1) : quoted_value(c.title);
    if (c.kind == kLabel || c.also_label) labels.push_back(c.label);
    if (c.kind == kSecret) secrets.push_back(title);
    if (c.kind == kUnusable) unusable.push_back(title);
    if (c.kind == kRecordKeeping)
      (c.is_status || c.letters == "id" ? of_record : records).push_back(title);
    if (!c.guessed.empty()) guesses.push_back(std::format("{} as the {}", title, c.guessed));
  }
  note_items(out, "these columns become labels", labels);
  note_items(out, "these columns are read by a guess, which --column overrules", guesses);
  note_items(out, "these columns may hold passwords and are left out", secrets);
  note_items(out, "these columns hold times, counts or comments and are left out", records);
  note_items(out, "these columns become labels only with --column TITLE=label", of_record);
  note_items(
      out,
      "these columns are left out, because a label needs a title in a to z and at most 256 bytes",
      unusable);
}

void note_rows(const RowFindings& rows, ListedMachines& out) {
  note_items(out, "these lines are totals and are left out", rows.totals);
  note_items(out, "these rows do not fit --where and are left out", rows.unchosen);
  note_items(out,
             "these rows are no servers and are left out, unless -g or --where names their role",
             rows.other_devices);
  note_items(out,
             "these rows are not active and are left out, unless you add " + rows.option_for_unused,
             rows.out_of_use);
  note_items(out, "these names are no host names, so a new node gets another", rows.renamed);
  note_items(out, "these rows have several addresses, of which one is taken",
             rows.several_addresses);
  if (!rows.spoilt.empty()) out.note(rows.spoilt);
  if (!rows.remarks.empty())
    out.leave_out(std::format("line {} of {}", first_few(rows.remarks), out.file()),
                  "it has no name, address, serial or MAC address");
  if (!rows.subheadings.empty())
    out.leave_out(
        std::format("{} of {}", first_few(rows.subheadings, kMostNamedInNote), out.file()),
        "it looks like a subheading; if it is a machine, give its address or role");
  if (rows.inactive.empty()) return;
  const std::string condition = rows.active_status.empty()
                                    ? rows.status_title + "!=" + rows.other_status
                                    : rows.status_title + "=" + rows.active_status;
  out.warn(
      std::format("these rows are taken although their status is not active: {}; to leave "
                  "them out, add {}",
                  first_few(rows.inactive, kMostNamedInNote), typed_option("--where", condition)));
}

}  // namespace clusterctl::inventory
