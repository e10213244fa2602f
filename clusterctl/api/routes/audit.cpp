// These routes list and verify the audit.
#include "controller/audit.h"

#include <format>

#include "api/fields.h"
#include "api/node_search.h"
#include "api/resources.h"
#include "api/time_filter.h"
#include "base/names.h"
#include "base/numbers.h"
#include "base/strings.h"
#include "controller/jobs/jobs.h"
#include "controller/state/audit_words.h"
#include "controller/state/core.h"
#include "http/paging.h"
#include "http/problem.h"

namespace clusterctl::api {
namespace {

// A filter that can match nothing must not look as if nobody had done it.
Status check_audit_query(const controller::AuditQuery& query) {
  static const std::vector<std::string> kOutcomes{
      "done", "queued", "succeeded", "failed", "cancelled", "interrupted", "untouched", "refused"};
  for (const auto& [key, word, words] : {std::tuple{"act", &query.act, &controller::audit_acts()},
                                         std::tuple{"outcome", &query.outcome, &kOutcomes}}) {
    if (word->empty() || contains(*words, *word)) continue;
    const std::string near = nearest(*word, *words);
    return fail(Code::kInvalid, "unknown_word",
                std::format("the audit has no {} \"{}\"", key, truncate_utf8(one_line(*word), 80)),
                near.empty() ? "known: " + join(*words, ", ") : "did you mean " + near + "?");
  }
  if (!query.from.empty() && query.from != controller::Trace::kSocket && !is_ip(query.from))
    return fail(Code::kInvalid, "bad_query", "\"from\" must be an IP address or socket");
  return {};
}

Result<Response> list_audit(controller::Controller& c, const Request& r) {
  const auto page = http::read_page(r, 100, 1000);
  const auto after = page ? http::number_cursor(*page) : fail(page.error());
  if (!after) return fail(after.error());
  const auto times = TimeFilter::read(r, c.core().clock().now());
  if (!times) return fail(times.error());
  const auto oldest_first = r.query_bool("oldest_first");
  if (!oldest_first) return fail(oldest_first.error());
  if (auto ok = check_filter_has_value(r, "node"); !ok) return fail(ok.error());
  controller::AuditQuery query{lower(r.query_string("node")),
                               r.query_string("who"),
                               r.query_string("act"),
                               r.query_string("outcome"),
                               r.query_string("from"),
                               r.query_string("job"),
                               times->since,
                               times->until,
                               *after,
                               *oldest_first,
                               page->limit};
  if (auto ok = check_audit_query(query); !ok) return fail(ok.error());
  if (const auto job = c.jobs().find(query.job)) query.job = (*job)->id;
  auto found = c.audit().find(query);
  if (!found) return fail(found.error());
  Json out;
  if (found->more) out["next"] = plain_text(found->records.back().value("number", Json(0)));
  out["records"] = std::move(found->records);
  return list_answer(r, std::move(out), "records");
}

Result<std::optional<controller::AuditAnchor>> read_anchor(const std::string& text) {
  if (text.empty()) return std::optional<controller::AuditAnchor>();
  const auto parts = split(lower(text), ':');
  const int64_t number = parse_whole_number(parts.front()).value_or(0);
  if (parts.size() == 2 && number > 0 && parts[1].size() == 64 &&
      parts[1].find_first_not_of("0123456789abcdef") == std::string::npos)
    return std::optional(controller::AuditAnchor{static_cast<uint64_t>(number), parts[1]});
  return fail(Code::kInvalid, "bad_anchor",
              std::format("\"{}\" is not an anchor", truncate_utf8(one_line(text), 100)),
              "give NUMBER:HASH of a record, as clusterctl audit verify prints it");
}

Result<Response> verify_audit(const controller::Controller& c, const Request& r) {
  const auto anchor = read_anchor(r.query_string("anchor"));
  const auto verdict = anchor ? c.core().audit_log().verify(*anchor) : fail(anchor.error());
  if (!verdict) return fail(verdict.error());
  const controller::AuditEnds& ends = verdict->ends;
  return Response::json(
      {{"intact", verdict->problems.empty()},
       {"first", ends.first},
       {"last", ends.last},
       {"checked", verdict->checked},
       {"anchor", ends.last == 0 ? "" : std::format("{}:{}", ends.last, ends.hash)},
       {"keep_days", c.core().settings().keep_audit.count()},
       {"problems", http::warnings_json(verdict->problems)}});
}

}  // namespace

void add_audit_routes(Router& router, controller::Controller& c) {
  router.get(
      "/v1/audit", Right::kReadAudit, [&c](const Request& r) { return list_audit(c, r); },
      http::paged(
          {"node", "who", "act", "outcome", "from", "job", "since", "until", "oldest_first"}));
  router.get("/v1/audit/verify", Right::kReadAudit,
             [&c](const Request& r) { return verify_audit(c, r); }, {"anchor"});
}

}  // namespace clusterctl::api
