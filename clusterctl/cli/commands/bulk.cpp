#include "cli/commands/bulk.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/host_name.h"
#include "base/name_lists.h"
#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// Separates errors about one name from errors, such as a lost connection, that affect all names.
bool is_about_the_name(const Error& error) {
  return error.code == Code::kNotFound || error.code == Code::kConflict ||
         error.code == Code::kInvalid;
}

Error all_of(std::vector<Error> wrong) {
  Error out = wrong.front();
  if (wrong.size() > 1) {
    out.problems.clear();
    for (Error& e : wrong)
      out.problems.push_back({std::move(e.reason), std::move(e.message), std::move(e.hint), ""});
    out.reason = out.problems.front().code;
    out.message = std::format("{}, the first: {}", count(out.problems.size(), "problem"),
                              out.problems.front().message);
  }
  return out;
}

using FindOne = std::function<Result<Json>(const std::string&)>;

Result<NodeSearch> search_one_by_one(const std::vector<std::string>& names, const FindOne& find) {
  NodeSearch out;
  std::set<std::string> known;
  for (const std::string& name : names) {
    auto found = find(name);
    if (!found && !is_about_the_name(found.error())) return fail(found.error());
    if (!found) {
      out.unmatched.push_back(found.error());
    } else if (known.insert(text(*found, "id")).second) {
      out.nodes.push_back(std::move(*found));
    }
  }
  return out;
}

// Packs the names into as few lists as fit a URL, with ranges where they keep the order.
std::vector<std::string> lists_for_urls(const std::vector<std::string>& names) {
  constexpr size_t kLongestList = 2000;  // Escaping may triple it, and a URL may have 8 KiB.
  std::vector<std::string> lists;
  for (auto begin = names.begin(); begin != names.end();) {
    const auto end = std::is_sorted_until(begin, names.end(), natural_less);
    const std::vector<std::string> run(begin, end), ranges = name_ranges(run);
    const bool folds =
        expand_name_lists(ranges) == run &&
        std::ranges::all_of(ranges, [](const std::string& r) { return r.size() < kLongestList; });
    for (const std::string& word : folds ? ranges : run) {
      if (lists.empty() || lists.back().size() + word.size() >= kLongestList) {
        lists.push_back(word);
      } else {
        lists.back() += "," + word;
      }
    }
    begin = end;
  }
  return lists;
}

Result<NodeSearch> search_at_once(Session& session, const std::vector<std::string>& names) {
  NodeSearch out;
  std::set<std::string> known;
  for (const std::string& list : lists_for_urls(names)) {
    auto answer = session.get("/v1/nodes", {{"find", list}});
    if (!answer) return fail(answer.error());
    for (const Json& node : field(*answer, "nodes")) {
      if (known.insert(text(node, "id")).second) out.nodes.push_back(node);
    }
    for (const Json& why : field(*answer, "unmatched")) {
      const std::string code = text(why, "code");
      out.unmatched.push_back(fail(code == "no_such_node" ? Code::kNotFound : Code::kInvalid, code,
                                   text(why, "message"), text(why, "hint"))
                                  .error());
    }
  }
  return out;
}

Result<std::vector<Json>> all_or_error(Result<NodeSearch> search, bool says_unchanged) {
  if (!search) return fail(search.error());
  if (search->unmatched.empty()) return std::move(search->nodes);
  Error error = all_of(std::move(search->unmatched));
  if (says_unchanged) error.message = "nothing was changed: " + error.message;
  return fail(std::move(error));
}

// Adds an error for each name that has found its node only by the first characters of the id.
Status refuse_short_ids(Session& session, const std::vector<std::string>& names,
                        NodeSearch& search) {
  std::set<std::string> ids;
  for (const Json& node : search.nodes) ids.insert(text(node, "id"));
  for (const std::string& name : names) {
    const std::string start = normal_host_name(trim(name));
    const auto id = ids.lower_bound(start);
    if (id == ids.end() || !id->starts_with(start) || check_explicitly_named(name, "", *id))
      continue;
    // The word may also be the name of another node, which then wins.
    const auto node = session.get("/v1/nodes/" + client::escape(name));
    if (!node && !is_about_the_name(node.error())) return fail(node.error());
    if (!node) continue;
    if (auto ok = check_explicitly_named(name, text(*node, "name"), text(*node, "id")); !ok)
      search.unmatched.push_back(ok.error());
  }
  return {};
}

}  // namespace

Result<std::vector<Json>> look_up_all(const std::vector<std::string>& names,
                                      const std::function<Result<Json>(const std::string&)>& find) {
  return all_or_error(search_one_by_one(names, find), names.size() > 1);
}

Result<NodeSearch> search_nodes(Session& session, const std::vector<std::string>& names) {
  // An empty word, as from an unset shell variable, would get lost in a list.
  const auto fits_list = [](const std::string& name) {
    return !trim(name).empty() && !name.contains(',');
  };
  if (names.size() > 1 && std::ranges::all_of(names, fits_list))
    return search_at_once(session, names);
  return search_one_by_one(names, [&session](const std::string& name) -> Result<Json> {
    if (!trim(name).empty()) return session.get("/v1/nodes/" + client::escape(name));
    return fail(Code::kNotFound, "no_such_node", "the name of a node is empty",
                "is a shell variable unset?");
  });
}

Result<std::vector<Json>> find_nodes(Session& session, const std::vector<std::string>& names) {
  return all_or_error(search_nodes(session, names), false);
}

Result<std::vector<Json>> look_up_nodes(Session& session, const std::vector<std::string>& names) {
  return all_or_error(search_nodes(session, names), names.size() > 1);
}

Result<std::vector<Json>> look_up_nodes_to_remove(Session& session,
                                                  const std::vector<std::string>& names) {
  auto search = search_nodes(session, names);
  if (!search) return fail(search.error());
  if (auto ok = refuse_short_ids(session, names, *search); !ok) return fail(ok.error());
  return all_or_error(std::move(search), names.size() > 1);
}

void BulkResult::refused(const Error& error) {
  if (!first_) {
    first_ = error;
  } else {
    print_error(session_.terminal, error, 0, session_.color);
  }
}

Result<int> BulkResult::end() {
  if (!first_) return kExitOk;
  if (!done_.empty())
    first_->message +=
        std::format("; {} of these are done: {}", done_.size(), name_ranges_text(done_));
  return fail(std::move(*first_));
}

}  // namespace clusterctl::cli
