#include "cli/commands/apply/inventory_source.h"

#include <format>
#include <set>

#include "base/plain_names.h"
#include "base/strings.h"
#include "base/yaml_document.h"
#include "cli/commands/vars.h"
#include "cli/text.h"
#include "inventory/lists/machine_list.h"
#include "inventory/reading.h"
#include "inventory/scratch.h"

namespace clusterctl::cli {
namespace {

constexpr std::string_view kStdin = "standard input";

void replace_all(std::string& text, const std::string& word, std::string_view by) {
  for (size_t at = 0; (at = text.find(word, at)) != std::string::npos; at += by.size())
    text.replace(at, word.size(), by);
}

// Replaces the temporary file's name in messages, because the user never sees that file.
Result<inventory::Inventory> of_stdin(Result<inventory::Inventory> read, const fs::path& path) {
  const std::string file = one_line(path.string());
  if (read) {
    for (std::string& note : read->notes) replace_all(note, file, kStdin);
    for (inventory::LeftOut& part : read->left_out) replace_all(part.file, file, kStdin);
    return read;
  }
  Error error = read.error();
  replace_all(error.message, file, kStdin);
  replace_all(error.hint, file, "FILE");
  for (Problem& p : error.problems) {
    replace_all(p.message, file, kStdin);
    replace_all(p.hint, file, "FILE");
  }
  return fail(std::move(error));
}

// Adds one value of -g. A host group that is named alone limits the host groups that count.
Status add_group_option(const std::string& given, const std::vector<std::string>& known,
                        inventory::ReadSettings& settings) {
  const size_t equals = given.find('=');
  const bool maps = equals != std::string::npos;
  const std::string group = trim(given.substr(0, equals));
  const std::string target = host_group_among(maps ? trim(given.substr(equals + 1)) : group, known);
  if (!contains(known, target) || group.empty()) {
    const std::string near = nearest(target, known);
    return fail(
        Code::kInvalid, "usage",
        std::format("-g {} names none of the host groups ({})", one_line(given), join(known, ", ")),
        std::format("map a group of the inventory like this: -g {}={}",
                    group.empty() ? "GROUP" : one_line(group),
                    near.empty() ? known.front() : near));
  }
  if (!maps) {
    settings.host_groups.push_back(target);
  } else if (settings.group_map.try_emplace(group, target).first->second != target) {
    return fail(Code::kInvalid, "usage",
                std::format("-g maps {} to two host groups", one_line(group)), "choose one");
  }
  return {};
}

Result<inventory::ReadSettings> read_settings_of(Session& session, const ReadingOptions& options) {
  const auto cluster = session.get("/v1/cluster");
  if (!cluster) return fail(cluster.error());
  std::vector<std::string> known = texts(field(*cluster, "host_groups"));
  inventory::ReadSettings out;
  for (const std::string& given : options.groups) {
    if (auto added = add_group_option(given, known, out); !added) return fail(added.error());
  }
  if (out.host_groups.empty()) out.host_groups = std::move(known);
  if (options.reader == "own") out.reader = inventory::ReaderChoice::kOwn;
  if (options.reader == "ansible") out.reader = inventory::ReaderChoice::kAnsible;
  out.role_variables = fetch_role_variables(session);
  return out;
}

// The content of the file decides which reader gets it.
Result<inventory::Inventory> read_path(const fs::path& path,
                                       const inventory::ReadSettings& settings,
                                       const inventory::SheetOptions& sheet) {
  if (auto list =
          inventory::read_machine_list(path, settings.host_groups, settings.group_map, sheet))
    return std::move(*list);
  std::error_code ec;
  if (sheet.empty() || !fs::exists(path, ec)) return inventory::read_inventory(path, settings);
  return fail(
      Code::kInvalid, "usage",
      std::format("--column and --where need a CSV file, and {} is none", one_line(path.string())));
}

Result<inventory::Inventory> read_stdin(const inventory::ReadSettings& settings,
                                        const inventory::SheetOptions& sheet) {
  const auto text = read_file("/dev/stdin", kMaxAnsibleYamlBytes);
  if (!text) return fail(text.error());
  const auto scratch = inventory::Scratch::create();
  if (!scratch) return fail(scratch.error());
  const fs::path file = (*scratch)->folder() / "stdin.yml";
  if (auto done = create_file(file, *text, 0600); !done) return fail(done.error());
  return of_stdin(read_path(file, settings, sheet), file);
}

}  // namespace

void add_reading_options(Options& options, ReadingOptions& target) {
  options.list("-g,--host-group", "GROUP=HOST_GROUP", target.groups,
               "put the hosts of a group into a host group, as in managers=manager; a host "
               "group alone means that only the named ones count",
               true);
  options
      .value("--reader", "WORD", target.reader,
             "inventory parser: own (built in), ansible (ansible-inventory) or auto (own, falling "
             "back to ansible); default: auto")
      .choices = {"auto", "own", "ansible"};
  add_sheet_options(options, target);
}

void add_sheet_options(Options& options, ReadingOptions& target) {
  options.list("--where", "TITLE=VALUE", target.where,
               "take only these rows of a CSV file, as in Role=Server, Rack=R1,R2, Name=web* or "
               "Status!=Offline; can be repeated");
  options.list(
      "--column", "TITLE=MEANING", target.columns,
      std::format("say what a column of a CSV file holds: {} or label:KEY; can be repeated",
                  join(inventory::kColumnMeanings, ", ")));
}

std::string typed_sheet_options(const ReadingOptions& options) {
  std::string out;
  for (const std::string& one : options.where) out += " " + inventory::typed_option("--where", one);
  for (const std::string& one : options.columns)
    out += " " + inventory::typed_option("--column", one);
  return out;
}

Result<inventory::Inventory> read_inventory_source(Session& session, const std::string& path,
                                                   const ReadingOptions& options) {
  const auto sheet = inventory::read_sheet_options(options.columns, options.where);
  if (!sheet) return fail(sheet.error());
  const auto settings = read_settings_of(session, options);
  if (!settings) return fail(settings.error());
  auto read = path == "-" ? read_stdin(*settings, *sheet) : read_path(path, *settings, *sheet);
  if (!read) return read;
  for (const inventory::LeftOut& file : read->left_out)
    read->notes.push_back(std::format("{} is left out: {}", file.file, file.why));
  return read;
}

Status check_may_prune(Session& session, const inventory::Inventory& inventory) {
  if (!inventory.left_out.empty()) {
    return fail(
        Code::kRefused, "left_out",
        std::format("--prune needs the complete inventory, but {} was not read",
                    inventory.left_out.front().file),
        "move files that are not inventories out of the directory, or apply without --prune");
  }
  if (inventory.skipped_rows.empty()) return {};
  const auto nodes = session.get_all("/v1/nodes", {}, "nodes");
  if (!nodes) return fail(nodes.error());
  std::set<std::string> listed;
  for (const inventory::NodeDraft& draft : inventory.nodes) listed.insert(draft.name);
  for (const Json& node : *nodes) {
    const std::string name = text(node, "name");
    if (listed.contains(name)) continue;
    for (const std::string& key : inventory::machine_keys(
             name, field(node, "spec"), field(field(node, "status"), "identity"))) {
      const auto row = inventory.skipped_rows.find(key);
      if (row == inventory.skipped_rows.end()) continue;
      return fail(Code::kRefused, "left_out",
                  std::format("--prune would remove {}, whose row in {} is only left out",
                              clean(name), row->second),
                  "delete the row if the node is to go, or apply without --prune");
    }
  }
  return {};
}

Json document_of(const inventory::Inventory& inventory) {
  Json out{{"nodes", Json::array()}};
  for (const inventory::NodeDraft& node : inventory.nodes) {
    out["nodes"].push_back({{"name", node.name}, {"spec", node.spec}});
    out["nodes"].back().update(node.listed);
  }
  if (!inventory.globals.empty()) out["globals"] = inventory.globals;
  return out;
}

Json plan_document_of(const inventory::Inventory& inventory) {
  Json out = document_of(inventory);
  for (Json& node : out["nodes"]) {
    if (node.contains("keep_vars") && node["spec"].contains("labels")) node["keep_labels"] = true;
  }
  return out;
}

}  // namespace clusterctl::cli
