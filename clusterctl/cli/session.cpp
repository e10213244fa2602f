#include "cli/session.h"

#include <algorithm>
#include <format>

#include "base/mask.h"
#include "base/strings.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"
#include "cli/wrap.h"
#include "inventory/inventory.h"

namespace clusterctl::cli {
namespace {

constexpr int kMaxPages = 10000;
constexpr int64_t kPageRows = 1000;  // more than the daemon gives at once for some lists

Result<Json> object_of(Result<client::Response> response, const std::string& server) {
  if (!response) return fail(response.error());
  if (response->json.is_object() || response->text.empty()) return std::move(response->json);
  return fail(client::foreign_answer(server, "no JSON object"));
}

// The member that holds the items of each list route.
const std::map<std::string, std::string, std::less<>> kListMembers{
    {"/v1/nodes", "nodes"},           {"/v1/jobs", "jobs"},
    {"/v1/tokens", "tokens"},         {"/v1/join-tokens", "tokens"},
    {"/v1/plans", "plans"},           {"/v1/revisions", "revisions"},
    {"/v1/managers", "managers"},     {"/v1/services", "services"},
    {"/v1/events", "events"},         {"/v1/workloads", "workloads"},
    {"/v1/workloads/tasks", "tasks"}, {"/v1/health/checks", "checks"},
    {"/v1/audit", "records"}};

// An empty list is valid, but a missing list means that the response is malformed.
Result<Json> checked_list(Result<Json> answer, const std::string& path, const std::string& server) {
  const auto list = kListMembers.find(path);
  if (!answer || list == kListMembers.end()) return answer;
  const Json& rows = field(*answer, list->second);
  const bool good = rows.is_array() && std::all_of(rows.begin(), rows.end(),
                                                   [](const Json& row) { return row.is_object(); });
  if (good) return answer;
  return fail(client::foreign_answer(server, std::format("\"{}\" is not a list", list->second)));
}

// Says what a fitted table leaves out, or returns "".
std::string left_out_of_table(const TerminalTable& table) {
  Lines parts = table.hidden;
  if (table.shortened) parts.emplace_back("whole values");
  if (parts.empty()) return "";
  const std::string last = parts.back();
  parts.pop_back();
  return std::format("(-o wide also shows {}{}{})\n", join(parts, ", "),
                     parts.empty() ? "" : " and ", last);
}

}  // namespace

Result<Json> Session::get(const std::string& path, Query query) {
  asked = true;
  return checked_list(
      object_of(rest.send({"GET", path, std::move(query), std::nullopt, {}}), rest.server()), path,
      rest.server());
}

Result<std::string> Session::required_text(const Json& answer, std::string_view key) const {
  const Json& value = field(answer, key);
  if (value.is_string() && !value.get_ref<const std::string&>().empty())
    return cli::text(answer, key);
  return fail(client::foreign_answer(rest.server(), std::format("\"{}\" is not a string", key)));
}

Result<Json> Session::call(const std::string& method, const std::string& path, Json body,
                           std::map<std::string, std::string> headers) {
  client::Request request{method, path, {}, std::nullopt, std::move(headers)};
  if (!body.is_null()) request.body = std::move(body);
  asked = true;
  return object_of(rest.send(request), rest.server());
}

Result<Json> Session::get_all(const std::string& path, Query query, const std::string& key) {
  Json all = Json::array();
  std::string after;
  for (int page = 0; page < kMaxPages; ++page) {
    Query q = query;
    if (!after.empty()) q.emplace_back("after", after);
    auto answer = get(path, q);
    if (!answer) return answer;
    for (const Json& item : field(*answer, key)) all.push_back(item);
    const Json& next = field(*answer, "next");
    if (!next.is_string() || next.get<std::string>().empty() || next.get<std::string>() == after)
      break;
    after = next.get<std::string>();
  }
  return all;
}

Result<Json> Session::get_some(const std::string& path, Query query, const std::string& key,
                               std::optional<int64_t> limit) {
  Json list = Json::array();
  std::string after;
  for (;;) {
    Query q = query;
    if (limit) {
      const auto left = *limit - static_cast<int64_t>(list.size());
      q.emplace_back("limit", std::to_string(std::min<int64_t>(left, kPageRows)));
    }
    if (!after.empty()) {
      std::erase_if(q, [](const auto& given) { return given.first == "after"; });
      q.emplace_back("after", after);
    }
    auto answer = get(path, q);
    if (!answer) return answer;
    const Json page = field(*answer, key);
    for (const Json& item : page) list.push_back(item);
    const Json next = field(*answer, "next");
    const bool more = limit && next.is_string() && next.get<std::string>() != after &&
                      !page.empty() && static_cast<int64_t>(list.size()) < *limit;
    if (more) {
      after = next.get<std::string>();
      continue;
    }
    if (answer->is_object()) (*answer)[key] = std::move(list);
    return answer;
  }
}

void Session::line(std::string_view text) {
  const int width = structured() || names_only() ? 0 : terminal.text_width();
  terminal.out(wrap_message(text, width) + "\n");
}
void Session::note(std::string_view text) {
  if (!quiet) terminal.err(plain_sentence(std::string(text), terminal.error_width() > 0) + "\n");
}
void Session::next(std::string_view text) {
  if (!quiet && !structured() && format != Format::kName) line("next: " + std::string(text));
}

void Session::data(const Json& value) {
  terminal.out(document(value));
}

std::string Session::document(const Json& value) const {
  return document_text(value, format, compact);
}

std::string document_text(const Json& value, Format format, bool compact) {
  if (format == Format::kYaml) return (compact ? "---\n" : "") + inventory::to_yaml(value);
  return (compact ? dump_json(value) : dump_json(value, 2)) + "\n";
}

std::string Session::rendered(const Table& table) const {
  const int width = format == Format::kWide ? 0 : terminal.table_width();
  if (terminal.text_width() == 0) {
    const std::string exact = table.render();
    const auto fits = [&](const std::string& row) { return display_width(row) <= width; };
    return width == 0 || std::ranges::all_of(split(exact, '\n'), fits) ? exact
                                                                       : table.render(width);
  }
  // A watched list leaves the last column of the screen free, and has a last line of its own.
  if (compact) return table.for_terminal(width > 1 ? width - 1 : width, color).text;
  const TerminalTable shown = table.for_terminal(width, color);
  constexpr int kLeastForNote = 40;
  return shown.text + (width < kLeastForNote ? "" : wrap_message(left_out_of_table(shown), width));
}

void Session::warnings(const Json& answer) {
  for (const Json& w : field(answer, "warnings")) {
    const std::string node = cli::text(w, "node");
    const std::string hint = cli::text(w, "hint");
    note(std::format("warning: {}{}{}", node.empty() ? "" : node + ": ", cli::text(w, "message"),
                     hint.empty() ? "" : "; " + hint));
  }
}

std::string shown_error_text(const std::string& text) {
  return clean(mask_tokens(text));
}

}  // namespace clusterctl::cli
