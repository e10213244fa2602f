#include "cli/commands/filters.h"

#include <algorithm>
#include <format>
#include <set>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

std::unexpected<Error> refused(const std::string& given, const std::string& why,
                               std::string hint = "") {
  return fail(Code::kInvalid, "usage", std::format("--filter {}: {}", one_line(given), why),
              std::move(hint));
}

Result<std::pair<Filter, std::string>> parse_one(const std::vector<Filter>& known,
                                                 const std::string& given) {
  const size_t equals = given.find('=');
  const std::string key = given.substr(0, equals);
  std::vector<std::string> keys;
  for (const Filter& f : known) keys.emplace_back(f.key);
  const auto it =
      std::find_if(known.begin(), known.end(), [&](const Filter& f) { return f.key == key; });
  if (equals == std::string::npos || it == known.end()) {
    const std::string near = nearest(key, keys);
    return refused(given, std::format("expected one of {}=…", join(keys, "=…, ")),
                   near.empty() || near == key ? "" : std::format("did you mean {}?", near));
  }
  const std::string value = given.substr(equals + 1);
  if (value.empty()) return refused(given, std::format("{} needs a value", it->key));
  if (it->words.empty()) return std::pair{*it, value};
  for (const std::string& word : it->words) {
    if (lower(word) == lower(value) || lower(plain_lifecycle(word)) == lower(value))
      return std::pair{*it, word};
  }
  const std::string near = nearest(value, it->words);
  return refused(given, std::format("{} must be one of {}", it->key, join(it->words, ", ")),
                 near.empty() ? "" : std::format("did you mean {}?", near));
}

}  // namespace

Result<Filters> Filters::parse(const std::vector<Filter>& known,
                               const std::vector<std::string>& given) {
  Filters out;
  out.given_ = given;
  std::vector<std::string> seen;
  for (const std::string& text : given) {
    auto one = parse_one(known, text);
    if (!one) return fail(one.error());
    const Filter& f = one->first;
    const std::string what(f.query.empty() ? f.key : f.query);
    if (contains(seen, what))
      return refused(text,
                     std::format("{} is given twice; each filter can be used only once", f.key));
    seen.push_back(what);
    if (f.query.empty()) {
      out.local_.push_back(std::move(*one));
    } else {
      out.query_.emplace_back(f.query, one->second);
    }
  }
  return out;
}

Json Filters::apply(const Json& rows) const {
  matched_ = !rows.empty();
  if (local_.empty()) return rows;
  Json out = Json::array();
  for (const Json& row : rows) {
    const bool fits = std::all_of(local_.begin(), local_.end(), [&](const auto& f) {
      const Json* value = &row;
      for (const std::string_view member : f.first.member) value = &field(*value, member);
      return text(*value) == f.second;
    });
    if (fits) out.push_back(row);
  }
  matched_ = !out.empty();
  return out;
}

Result<Json> Filters::apply_to_nodes(Session& session, const Json& nodes) const {
  const auto is_name = [](const auto& filter) { return filter.first.key == "name"; };
  const auto named = std::ranges::find_if(local_, is_name);
  if (named == local_.end()) return apply(nodes);
  const auto names = expand_name_lists({named->second});
  auto search = names ? search_nodes(session, *names) : fail(names.error());
  if (!search) return fail(search.error());
  for (const Error& error : search->unmatched) {
    if (error.code != Code::kNotFound) return fail(error);
  }
  unknown_nodes_ = std::move(search->unmatched);
  std::set<std::string> ids;
  for (const Json& node : search->nodes) ids.insert(text(node, "id"));
  Json some = Json::array();
  for (const Json& node : nodes) {
    if (ids.contains(text(node, "id"))) some.push_back(node);
  }
  Filters others = *this;
  std::erase_if(others.local_, is_name);
  some = others.apply(some);
  matched_ = !some.empty();
  return some;
}

void Filters::note_misses(Session& session, std::string_view noun, const std::string& also) const {
  for (const Error& error : unknown_nodes_) session.note(clean(error.line()));
  std::vector<std::string> conditions = given_;
  if (!also.empty()) conditions.push_back(also);
  if (!matched_ && !conditions.empty() && unknown_nodes_.empty())
    session.note(std::format("no {} matches {}", noun, clean(join(conditions, " and "))));
}

std::vector<std::string> filter_words(const std::vector<Filter>& known) {
  std::vector<std::string> out;
  for (const Filter& f : known) {
    if (f.words.empty()) out.push_back(std::string(f.key) + "=");
    for (const std::string& word : f.words) out.push_back(std::string(f.key) + "=" + word);
  }
  return out;
}

}  // namespace clusterctl::cli
