#include "cli/views/job_summary.h"

#include <set>

#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {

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
