#include "cli/commands/discover/targets.h"

#include <algorithm>
#include <format>

#include "base/files.h"
#include "base/names.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "base/value_count.h"
#include "cli/commands/apply/inventory_source.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMaxTargetFile = 16 << 20;

bool has_data_extension(const std::string& path) {
  return contains({".csv", ".tsv", ".yml", ".yaml", ".ini", ".json"},
                  lower(fs::path(path).extension().string()));
}

// Removes a comment, and what a spreadsheet or a web page puts around a single cell.
std::string bare_line(std::string line) {
  constexpr std::string_view kNoBreakSpace = "\u00a0";
  for (size_t at = 0; (at = line.find(kNoBreakSpace, at)) != std::string::npos;)
    line.replace(at, kNoBreakSpace.size(), " ");
  line.resize(std::min(line.find('#'), line.size()));
  std::erase(line, '"');
  line.resize(line.find_last_not_of(",; \t") + 1);
  line = trim(line);
  return line.starts_with(';') ? "" : line;
}

bool is_column_title(const std::string& line) {
  return contains({"ip", "ips", "ip address", "ip_address", "addr", "address", "addresses", "host",
                   "hosts", "hostname", "host name", "name"},
                  lower(line));
}

// Cells such as "n1,10.0.0.1" or "name,ip" would pass for host names. So a line has several targets
// only if all are addresses, and of a line of /etc/hosts only the address counts.
Result<discover::Targets> targets_of_line(const std::string& line) {
  const std::vector<std::string> words = discover::target_words(line);
  const bool like_hosts_file = !line.contains(',') && is_ip(words[0]);
  discover::Targets out;
  for (const std::string& word : words) {
    const auto targets = discover::parse_target(word);
    if (!targets) return fail(targets.error());
    if (words.size() == 1 || is_ip(targets->front().host)) {
      out.insert(out.end(), targets->begin(), targets->end());
    } else if (!like_hosts_file) {
      return fail(Code::kInvalid, "bad_targets", "this line has several words",
                  "write one address, range or name on each line, and # before a comment");
    }
  }
  return out;
}

Result<discover::Targets> targets_of_list(const std::string& content, const std::string& file) {
  discover::Targets out;
  size_t number = 0;
  for (const std::string& raw : split(content, '\n')) {
    ++number;
    const std::string line = bare_line(raw);
    if (discover::target_words(line).empty() || (out.empty() && is_column_title(line))) continue;
    const auto targets = targets_of_line(line);
    const Status added = targets ? discover::add_targets(out, *targets) : fail(targets.error());
    if (added) continue;
    Error error = added.error();
    error.message = std::format("{}:{}: {}", file, number, error.message);
    return fail(std::move(error));
  }
  return out;
}

// Recognises a group of INI, a variable, a key of YAML, JSON, and a row with cells.
bool has_structure(const std::string& content) {
  return std::ranges::any_of(split(content, '\n'), [](const std::string& raw) {
    const std::string line = bare_line(raw);
    const bool is_group =
        line.starts_with('[') && line.ends_with(']') && !is_ip(line.substr(1, line.size() - 2));
    return is_group || line.ends_with(':') || line.find_first_of("={;\t") != std::string::npos ||
           (line.contains(',') && !line.contains('['));
  });
}

Result<discover::Targets> targets_of_inventory(Session& session, const std::string& path,
                                               const ReadingOptions& reading) {
  const auto inventory = read_inventory_source(session, path, reading);
  if (!inventory) return fail(inventory.error());
  discover::Targets out;
  for (const inventory::NodeDraft& node : inventory->nodes) {
    const Json& ssh = field(node.spec, "ssh");
    const std::string addr = text(node.spec, "addr");
    const auto parsed = discover::parse_target(addr.empty() ? node.name : addr);
    if (!parsed) return fail(parsed.error());
    discover::Target& target = out.emplace_back(parsed->front());
    target.user = text(ssh, "user");
    target.port = static_cast<int>(number(field(ssh, "port")));
    target.name = node.name;
    target.jump = text(ssh, "jump");
    target.host_key = text(ssh, "host_key");
  }
  return out;
}

Result<discover::Targets> targets_of_file(Session& session, const std::string& path,
                                          const ReadingOptions& reading) {
  std::error_code ec;
  if (fs::is_directory(path, ec) || reading.is_for_sheet())
    return targets_of_inventory(session, path, reading);
  const std::string shown = path == "-" ? "standard input" : path;
  const auto bytes = read_file(path == "-" ? "/dev/stdin" : path, kMaxTargetFile);
  if (!bytes) return fail(Code::kInvalid, "usage", bytes.error().message);
  const auto content = decode_text(*bytes, shown);
  if (!content) return fail(content.error());
  if (auto ok = check_file_item_count(content->text, shown); !ok) return fail(ok.error());
  const bool may_be_inventory = fs::is_regular_file(path, ec);
  auto list = targets_of_list(content->text, shown);
  if (!list && list.error().reason == "bad_targets" && may_be_inventory &&
      (has_data_extension(path) || has_structure(content->text)))
    list = targets_of_inventory(session, path, reading);
  if (!list || !list->empty()) return list;
  return fail(Code::kInvalid, "usage", shown + " names no machine",
              "write one address, range or name on each line");
}

// A missing file must not be looked up as a host name.
bool names_file(const std::string& word) {
  std::error_code ec;
  const bool is_path = word.starts_with('/') || word.starts_with('.') ||
                       (word.contains('/') && fs::exists(word, ec));
  return word == "-" || is_path || fs::is_regular_file(word, ec) || has_data_extension(word) ||
         word.ends_with(".txt");
}

}  // namespace

Result<discover::Targets> read_targets(Session& session, const std::vector<std::string>& words,
                                       std::vector<std::string> files,
                                       const ReadingOptions& reading) {
  discover::Targets out;
  for (const std::string& word : words) {
    if (word.starts_with('@') || names_file(word)) {
      files.push_back(word.substr(word.starts_with('@') ? 1 : 0));
    } else if (auto added = discover::add_targets_in(out, word); !added) {
      return fail(added.error());
    }
  }
  if (files.empty() && reading.is_for_sheet())
    return fail(Code::kInvalid, "usage", "--column and --where need a CSV file");
  for (const std::string& file : files) {
    const auto targets = targets_of_file(session, file, reading);
    if (!targets) return fail(targets.error());
    if (auto added = discover::add_targets(out, *targets); !added) return fail(added.error());
  }
  if (!out.empty()) return out;
  return fail(Code::kInvalid, "usage", "name the machines to discover",
              "clusterctl discover ops@10.0.0.11-13, or a subnet, or a file");
}

}  // namespace clusterctl::cli
