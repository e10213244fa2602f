#include "cli/views/job_summary.h"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

std::string versions_of_change(const Json& change) {
  const std::string from = text(change, "from"), to = text(change, "to");
  if (from.empty()) return to + " (new)";
  return to.empty() ? from + " (removed)" : from + " -> " + to;
}

// The summary's sentences name only the first few of these.
void add_reboots_and_restarts(FittedText& out, const Json& summary) {
  const auto add = [&](const char* title, const char* list, const char* key) {
    if (!field(summary, list).empty()) out.add_lines({"", title});
    for (const Json& one : field(summary, list)) {
      const std::string nodes = brief_names(texts(field(one, "nodes")), 0);
      out.add_lines(out.viewport().paragraph("  ", nodes + ": " + text(one, key)));
    }
  };
  add("Reasons for a reboot:", "reboot_reasons", "reason");
  add("Restarted by the updates:", "restarted", "service");
}

}  // namespace

void add_package_changes(FittedText& out, const Json& job) {
  constexpr size_t kShownChanges = 40, kWidestName = 30;
  const Json& summary = field(job, "summary");
  const Viewport& viewport = out.viewport();
  size_t shown = 0;
  for (const Json& group : field(summary, "changes")) {
    const std::string nodes =
        brief_names(texts(field(group, "nodes")), viewport.verbose ? 0 : kShortForm.names);
    Lines heading{""};
    append_lines(heading, viewport.paragraph("", "Packages on " + nodes + ":"));
    size_t width = 0;
    for (const Json& change : field(group, "packages"))
      width = std::max(width, std::min(kWidestName, text(change, "name").size()));
    for (const Json& change : field(group, "packages")) {
      if (++shown > kShownChanges && !viewport.verbose) return out.mark_incomplete();
      Lines lines = std::exchange(heading, {});
      const std::string lead = std::format("  {:<{}}  ", text(change, "name"), width);
      append_lines(lines, wrap_text(lead, versions_of_change(change), {viewport.width, 6}));
      out.add_optional(4, "package", [&](const Brevity&) { return lines; });
    }
  }
  if (const int64_t more = number(field(summary, "unlisted_changes")); more > 0)
    out.add_lines({"", std::format("The job had no room to list {} more changes.", more)});
  if (viewport.verbose) add_reboots_and_restarts(out, summary);
}

void add_job_summary(FittedText& out, const Json& job, std::string lead) {
  const Json& sentences = field(field(job, "summary"), "text");
  if (!sentences.is_string()) return;
  for (const std::string& sentence : split(sentences.get<std::string>(), '\n', true)) {
    out.add_essential([&](const Brevity& brevity) {
      return out.viewport().paragraph(lead, clean(sentence), brevity.lines);
    });
    lead.assign(lead.size(), ' ');
  }
}

Json current_warnings(const Json& job) {
  const Json& summary = field(job, "summary");
  if (!summary.is_object()) return field(job, "warnings");
  std::set<std::string> codes;
  for (const char* list : {"attention", "notes"}) {
    for (const Json& warning : field(summary, list)) codes.insert(text(warning, "code"));
  }
  Json out = Json::array();
  for (const Json& warning : field(job, "warnings")) {
    if (codes.contains(text(warning, "code"))) out.push_back(warning);
  }
  return out;
}

}  // namespace clusterctl::cli
