#include "api/event_filter.h"

#include <algorithm>
#include <format>

#include "api/node_search.h"
#include "api/openapi.h"
#include "base/strings.h"
#include "controller/jobs/jobs.h"
#include "controller/state/core.h"

namespace clusterctl::api {
namespace {

Result<std::set<std::string>> chosen_event_types(const Request& request) {
  static const std::vector<std::string> kTypes = described_event_types();
  std::set<std::string> out;
  for (const std::string& word : split(request.query_string("type"), ',', true)) {
    const std::string type = trim(word);
    if (!contains(kTypes, type)) {
      const std::string near = nearest(type, kTypes);
      return fail(Code::kInvalid, "unknown_word",
                  std::format("events have no type \"{}\"", truncate_utf8(one_line(type), 80)),
                  near.empty() ? "known: " + join(kTypes, ", ") : "did you mean " + near + "?");
    }
    out.insert(type);
  }
  return out;
}

// The events of a node that was removed or renamed are found by the name that they have.
Result<std::set<std::string>> chosen_event_nodes(const Request& request,
                                                 controller::Controller& c) {
  const auto fleet = c.core().fleet();
  const auto nodes = nodes_of_filter(request, *fleet);
  std::set<std::string> out;
  if (nodes) {
    for (const fleet::Node* node : *nodes) out.insert(node->name);
    return out;
  }
  const std::string name = lower(request.query_string("node"));
  const auto kept = c.core().events().since(0, controller::EventLog::kKept);
  if (std::ranges::count(kept.events, name, &controller::Event::node) == 0)
    return fail(nodes.error());
  out.insert(name);
  return out;
}

}  // namespace

Result<EventFilter> EventFilter::read(const Request& request, controller::Controller& controller) {
  for (const char* name : {"type", "node", "job"}) {
    if (auto ok = check_filter_has_value(request, name); !ok) return fail(ok.error());
  }
  auto types = chosen_event_types(request);
  if (!types) return fail(types.error());
  auto nodes = chosen_event_nodes(request, controller);
  if (!nodes) return fail(nodes.error());
  EventFilter out;
  out.types_ = std::move(*types);
  out.nodes_ = std::move(*nodes);
  if (!request.query.contains("job")) return out;
  const auto job = controller.jobs().find(request.query_string("job"));
  if (!job) return fail(job.error());
  out.job_ = (*job)->id;
  return out;
}

bool EventFilter::matches(const controller::Event& event) const {
  return (types_.empty() || types_.contains(event.type)) &&
         (nodes_.empty() || nodes_.contains(event.node)) && (job_.empty() || job_ == event.job);
}

controller::EventLog::Page EventFilter::page(const controller::EventLog& log, uint64_t since,
                                             size_t limit) const {
  if (empty()) return log.since(since, limit);
  auto out = log.since(since, controller::EventLog::kKept);
  std::erase_if(out.events, [this](const controller::Event& one) { return !matches(one); });
  out.events.resize(std::min(out.events.size(), limit));
  return out;
}

uint64_t EventFilter::before_last(const controller::EventLog& log, size_t count) const {
  const uint64_t newest = log.last();
  if (empty() || count == 0) return newest - std::min<uint64_t>(newest, count);
  const auto chosen = page(log, 0, controller::EventLog::kKept).events;
  return chosen.empty() ? newest : chosen[chosen.size() - std::min(chosen.size(), count)].seq - 1;
}

}  // namespace clusterctl::api
