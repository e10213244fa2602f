#include <algorithm>
#include <charconv>
#include <deque>
#include <format>
#include <memory>
#include <optional>

#include "api/event_filter.h"
#include "api/fields.h"
#include "api/resources.h"
#include "controller/state/core.h"
#include "http/paging.h"

namespace clusterctl::api {
namespace {

using controller::Controller;
using controller::EventLog;

constexpr size_t kPage = 200;
constexpr size_t kPageBytes = 64 << 10;
constexpr size_t kCached = 8;

// Renders the events after a sequence number once for all followers at that number. Only the stream
// thread uses it.
class EventTopic final : public http::Topic {
 public:
  struct Page {
    http::SharedText text;  // null: no new events
    uint64_t last = 0;
  };

  explicit EventTopic(EventLog& log, EventFilter filter = {})
      : log_(log), filter_(std::move(filter)) {}
  ~EventTopic() override { stop(); }

  void start(std::function<void()> wake) override { handle_ = log_.subscribe(std::move(wake)); }
  void stop() override {
    if (handle_ != 0) log_.unsubscribe(handle_);
    handle_ = 0;
  }

  // A cached page may lack the newest events. They follow on the next page.
  Page after(uint64_t since) {
    for (const auto& [number, page] : cached_) {
      if (number == since) return page;
    }
    Page page = make(since);
    if (!page.text || page.last < since) return page;  // empty, or `since` is in the future
    if (cached_.size() == kCached) cached_.pop_front();
    cached_.emplace_back(since, page);
    return page;
  }

 private:
  // A client that missed discarded events gets a gap message, whose id says where to resume.
  Page make(uint64_t since) const {
    const EventLog::Page page = filter_.page(log_, since, kPage);
    Page out{nullptr, since};
    std::string text;
    if (page.gap_from != 0) {
      out.last = std::min(page.gap_to, page.last);
      text += http::sse_event(std::format("{}", out.last), "gap",
                              dump_json({{"from", page.gap_from}, {"to", page.gap_to}}));
    }
    for (const controller::Event& e : page.events) {
      text += http::sse_event(std::format("{}", e.seq), "event", dump_json(controller::to_json(e)));
      out.last = e.seq;
      if (text.size() >= kPageBytes) break;
    }
    if (page.events.empty()) out.last = page.last;  // The filter has passed over them all.
    if (!text.empty()) out.text = std::make_shared<const std::string>(std::move(text));
    return out;
  }

  EventLog& log_;
  const EventFilter filter_;
  uint64_t handle_ = 0;
  std::deque<std::pair<uint64_t, Page>> cached_;
};

class FleetEvents final : public http::StreamSource {
 public:
  FleetEvents(std::shared_ptr<EventTopic> topic, uint64_t since)
      : topic_(std::move(topic)), since_(since) {}

  http::StreamStep next() override {
    EventTopic::Page page = topic_->after(since_);
    since_ = page.last;
    return page.text ? http::StreamStep::data(std::move(page.text))
                     : http::StreamStep::idle(topic_);
  }

 private:
  const std::shared_ptr<EventTopic> topic_;
  uint64_t since_;
};

// Returns the number in Last-Event-ID, if there is a valid one.
std::optional<int64_t> last_event(const Request& r) {
  const std::string_view text = r.headers.get("Last-Event-ID").value_or("");
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

// Returns the number after which the answer begins. `tail` is negative if it is not given.
Result<uint64_t> event_cursor(const Request& r, const EventLog& log, const EventFilter& filter,
                              int64_t tail) {
  // A browser's EventSource reconnects with the original URL, so the header takes precedence.
  if (const auto last = last_event(r)) return static_cast<uint64_t>(*last);
  const std::string place = r.query.count("after") ? "after" : "since";
  // As in every list, an empty cursor means the beginning.
  if (r.query_string(place).empty())
    return tail < 0 ? 0 : filter.before_last(log, static_cast<size_t>(tail));
  const auto given = r.query_int(place, 0, 0, INT64_MAX);
  if (!given) return fail(given.error());
  return static_cast<uint64_t>(*given);
}

Result<Response> events(Controller& c, const std::shared_ptr<EventTopic>& topic, const Request& r) {
  const auto follow = r.query_bool("follow");
  if (!follow) return fail(follow.error());
  // The list and the stream use the same numbers as cursors.
  if (r.query.count("since") && r.query.count("after"))
    return fail(Code::kInvalid, "bad_query", "\"since\" and \"after\" cannot be used together",
                "give one of them");
  if (*follow && r.query.count("fields"))
    return fail(Code::kInvalid, "bad_query", "\"fields\" and \"follow\" cannot be used together",
                "a stream sends whole events");
  const auto tail = r.query_int("tail", -1, 0, EventLog::kKept);
  if (!tail) return fail(tail.error());
  const auto filter = EventFilter::read(r, c);
  if (!filter) return fail(filter.error());
  EventLog& log = c.core().events();
  const auto since = event_cursor(r, log, *filter, *tail);
  if (!since) return fail(since.error());
  if (*follow) {
    return Response::sse(std::make_unique<FleetEvents>(
        filter->empty() ? topic : std::make_shared<EventTopic>(log, *filter), *since));
  }
  const auto asked = http::read_page(r, std::max<int64_t>(*tail, 1000), 10000);
  if (!asked) return fail(asked.error());
  auto page = filter->page(log, *since, asked->limit + 1);
  Json out{{"events", Json::array()}, {"last", page.last}};
  if (page.events.size() > asked->limit) {
    page.events.pop_back();
    out["next"] = std::to_string(page.events.back().seq);
  }
  for (const controller::Event& e : page.events) out["events"].push_back(controller::to_json(e));
  if (page.gap_from != 0) out["gap"] = {{"from", page.gap_from}, {"to", page.gap_to}};
  return list_answer(r, std::move(out), "events");
}

}  // namespace

void add_event_routes(Router& router, Controller& c) {
  const auto topic = std::make_shared<EventTopic>(c.core().events());
  router.get(
      "/v1/events", Right::kRead, [&c, topic](const Request& r) { return events(c, topic, r); },
      http::paged({"since", "follow", "tail", "type", "node", "job"}));
}

}  // namespace clusterctl::api
