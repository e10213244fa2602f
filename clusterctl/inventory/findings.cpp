#include "inventory/findings.h"

#include <algorithm>
#include <cctype>
#include <format>
#include <map>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "inventory/source_file.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxShownFaults = 20;
constexpr size_t kMaxShownRanges = 4;
constexpr size_t kMaxShownBytes = 80;

// Finds the line of a fault by its words, since Ansible's answer holds no places.
class FaultLocator {
 public:
  explicit FaultLocator(const std::vector<fs::path>& files) {
    for (const fs::path& file : files) {
      if (const auto source = read_source_file(file))
        files_.emplace_back(file, split(source->text, '\n'));
    }
  }

  std::string place_of(const Fault& fault) const {
    std::string place;
    int best = 0;
    for (const auto& [file, lines] : files_) {
      const bool of_host = file.stem() == fault.host || file.parent_path().filename() == fault.host;
      bool after_host = false;  // the host was named, and the variable has not followed yet
      for (size_t i = 0; i < lines.size(); ++i) {
        after_host = after_host || find_word(lines[i], fault.host) != std::string::npos;
        const int fit =
            fault.variable.empty() ? host_fit(lines[i], fault.host) : variable_fit(lines[i], fault);
        if (fit == 0) continue;
        const int score = 2 * fit + (of_host || after_host ? 1 : 0);
        after_host = false;
        if (score > best) place = std::format("{}:{}", shown_path(file), i + 1);
        best = std::max(best, score);
      }
    }
    return place;
  }

 private:
  // A host that no line names may come from a range.
  static int host_fit(const std::string& line, const std::string& host) {
    if (find_word(line, host) != std::string::npos) return 2;
    const std::string words = trim(line);
    const size_t begin = words.find_first_not_of("'\""), open = words.find('[');
    const bool is_range = open != std::string::npos && open > begin;
    return is_range && host.starts_with(words.substr(begin, open - begin)) ? 1 : 0;
  }

  static int variable_fit(const std::string& line, const Fault& fault) {
    const size_t at = find_word(line, fault.variable);
    if (at == std::string::npos) return 0;
    const size_t next = line.find_first_not_of("'\" ", at + fault.variable.size());
    if (next == std::string::npos || (line[next] != ':' && line[next] != '=')) return 0;
    return !fault.value.empty() && line.find(fault.value, next) != std::string::npos ? 2 : 1;
  }

  std::vector<std::pair<fs::path, std::vector<std::string>>> files_;
};

struct SharedFault {
  Fault first;
  std::vector<std::string> hosts = {};
};

std::vector<SharedFault> shared_faults(const std::vector<Fault>& faults) {
  std::vector<SharedFault> out;
  std::map<std::string, size_t> by_message;
  for (const Fault& fault : faults) {
    const auto [it, fresh] = by_message.try_emplace(fault.message, out.size());
    if (fresh) out.push_back({fault});
    if (!fault.host.empty()) out[it->second].hosts.push_back(fault.host);
  }
  return out;
}

}  // namespace

void Findings::note(const std::string& text) {
  if (!text.empty() && noted_.insert(text).second) notes_.push_back(one_line(text));
}

Error Findings::refusal(const fs::path& inventory) const {
  const std::vector<SharedFault> faults = shared_faults(faults_);
  const FaultLocator locator(files_);
  Error error{
      Code::kRefused,
      "bad_inventory",
      std::format("{} has {} problems; nothing was changed", shown_path(inventory), faults.size()),
      faults.size() > kMaxShownFaults ? "these are the first of them" : "",
      {}};
  for (const auto& [fault, hosts] : faults) {
    if (error.problems.size() == kMaxShownFaults) break;
    const bool has_place = fault.host.empty() && fault.variable.empty();
    const std::string place = has_place ? "" : locator.place_of(fault);
    const bool names_hosts = !hosts.empty() && (hosts.size() > 1 || faults.size() == 1) &&
                             !fault.message.starts_with(shown_name(fault.host));
    // A fault may name another host, whose name has not been checked either.
    std::string line = (names_hosts ? shown_hosts(hosts) + ": " : "") + one_line(fault.message);
    const std::string hint = one_line(fault.hint);
    if (faults.size() == 1) {
      if (!has_place) line.insert(0, (place.empty() ? shown_path(inventory) : place) + ": ");
      return Error{Code::kRefused, fault.code, std::move(line), hint, {}};
    }
    if (!place.empty()) line += " (" + place + ")";
    error.problems.push_back(
        {fault.code, std::move(line), hint, hosts.size() == 1 ? one_line(fault.host) : ""});
  }
  return error;
}

std::string shown_path(const fs::path& path) {
  return one_line(path.string());
}

std::string shown_name(std::string_view name) {
  return "\"" + truncate_utf8(one_line(name), kMaxShownBytes) + "\"";
}

std::string shown_json(const Json& value) {
  const std::string text = one_line(dump_json(value));
  return truncate_utf8(text, kMaxShownBytes) + (text.size() > kMaxShownBytes ? "…" : "");
}

std::string shown_hosts(const std::vector<std::string>& names) {
  std::vector<std::string> ranges = name_ranges(names);
  const bool too_many = ranges.size() > kMaxShownRanges;
  if (too_many) ranges.resize(kMaxShownRanges);
  std::string all = one_line(join(ranges, ", "));
  if (!too_many && all.size() <= 2 * kMaxShownBytes) return all;
  return std::format("{}… ({} hosts)", truncate_utf8(all, kMaxShownBytes), names.size());
}

size_t find_word(std::string_view line, std::string_view word) {
  const size_t begin = line.find_first_not_of(" \t");
  if (word.empty() || begin == std::string_view::npos || line[begin] == '#' || line[begin] == ';')
    return std::string_view::npos;
  const auto in_name = [line](size_t at) {
    if (at >= line.size()) return false;
    const char c = line[at];
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.';
  };
  size_t at = line.find(word);
  while (at != std::string_view::npos && (in_name(at - 1) || in_name(at + word.size())))
    at = line.find(word, at + 1);
  return at;
}

}  // namespace clusterctl::inventory
