#include "health/alarm_text.h"

#include <format>

namespace clusterctl::health {
namespace {

constexpr size_t kToldRows = 10;

}  // namespace

std::vector<std::string> alarm_text(const std::vector<const Row*>& rows) {
  std::vector<std::string> out;
  // No full stop follows a text, because it may end with a command that gets copied.
  const auto add = [&](const char* lead, const std::string& text) {
    if (!text.empty()) out.push_back(lead + text);
  };
  for (size_t i = 0; i < rows.size() && i < kToldRows; ++i) {
    const Row& row = *rows[i];
    const Finding& first = row.findings.front();
    if (rows.size() > 1) add("Fault: ", row.line());
    add("Found: ", row.detail());
    add("Services: ", down_sentence(row.down));
    add("What to do: ", row.advice());
    add(first.by_hand ? "Then run: " : "Run: ", first.command);
    add("Or: ", row.otherwise());
    out.emplace_back();
  }
  if (rows.size() > kToldRows)
    out.insert(out.end(), {std::format("The incident has {} more.", rows.size() - kToldRows), ""});
  return out;
}

}  // namespace clusterctl::health
