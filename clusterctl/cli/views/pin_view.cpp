#include "cli/views/pin_view.h"

#include <format>

#include "base/byte_size.h"
#include "base/name_lists.h"
#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMostPinsAdvised = 20;

}  // namespace

std::string pin_cell(const Json& workload) {
  const Json& data = field(workload, "data");
  if (!data.is_object()) return "";
  return text(data, "pinned").empty() ? "none" : text(data, "pinned");
}

std::string pin_sentence(const Json& workload) {
  const Json& data = field(workload, "data");
  if (!data.is_object()) return "";
  const std::string pinned = text(data, "pinned"), lines = text(data, "lines");
  std::string out = pinned == "file"      ? "in its definition"
                    : pinned == "request" ? "added by workload pin"
                    : pinned.empty()      ? "none"
                                          : "added by clusterctl";
  if (const auto nodes = texts(field(data, "nodes")); !nodes.empty())
    out += std::format("; its data {} on {}", field(data, "lost") == true ? "was" : "is",
                       brief_names(nodes));
  if (const auto others = texts(field(data, "shares")); !others.empty())
    out += ", shared with " + join(others, ", ");
  return lines.empty() ? out : out + "; add this under deploy in its stack file: " + lines;
}

std::string unused_copies(const Json& workload) {
  std::vector<std::string> out;
  for (const Json& copy : field(field(workload, "data"), "copies")) {
    const std::string time = text(copy, "written");
    out.push_back(std::format("{} on {} ({}{}{})", text(copy, "volume"), text(copy, "node"),
                              format_bytes(number(field(copy, "bytes"))),
                              time.empty() ? "" : std::format(", last written {:.16}Z", time),
                              field(copy, "aside") == true ? ", set aside" : ""));
  }
  return join(out, "; ");
}

std::vector<std::string> advice_on_pins(const Json& workloads) {
  std::vector<std::string> out;
  size_t total = 0;
  for (const Json& one : workloads) {
    const std::string lines = text(field(one, "data"), "lines");
    if (!lines.empty() && ++total <= kMostPinsAdvised)
      out.push_back(std::format("  {}: {}", text(one, "name"), lines));
  }
  if (total == 0) return out;
  if (total > kMostPinsAdvised)
    out.push_back(std::format("  and {} more", total - kMostPinsAdvised));
  out.insert(out.begin(),
             "A deploy without a pin may meet a guard, which delays it or rolls it back. Add this "
             "under deploy in the stack files:");
  out.emplace_back("clusterctl workload pin STACK --override prints that as a second file.");
  return out;
}

}  // namespace clusterctl::cli
