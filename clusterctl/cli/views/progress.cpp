#include "cli/views/progress.h"

#include <algorithm>
#include <format>
#include <utility>

#include "base/name_lists.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/text.h"
#include "cli/views/job_view.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMaxPerNode = 256;  // open tasks, and services
constexpr size_t kMostNarratedNodes = 5;
constexpr size_t kMostToldRounds = 6;

std::optional<Time> time_of(const Json& value) {
  const auto t = parse_time(text(value));
  return t ? std::optional(*t) : std::nullopt;
}

std::chrono::milliseconds time_between(const std::optional<Time>& from,
                                       const std::optional<Time>& to) {
  return from && to && *to > *from ? *to - *from : std::chrono::milliseconds{0};
}

std::string what(const std::string& service, const std::string& task) {
  return service.empty() ? task : task.empty() ? service : service + ": " + task;
}

std::string failed_part(const std::vector<std::string>& failed) {
  return failed.empty() ? "" : "; failed on " + brief_names(failed, kShortestForm.names);
}

}  // namespace

Progress::Progress(const std::vector<std::string>& nodes, Style style, int width)
    : style_(style), viewport_{.width = width}, job_nodes_(nodes.size()) {}

Lines Progress::feed(const client::SseMessage& message, Ms now) {
  now_ = now;
  if (message.event == "end") return end_job();
  const auto document = parse_json_object(message.data, "event");
  if (!document) return {};
  if (message.event == "stage") return feed_stage(*document);
  if (message.event == "state") return feed_state(*document);
  return message.event == "task" ? feed_task(*document) : Lines{};
}

// No message is older than its arrival, so the latest one tells the daemon's clock best.
void Progress::note_time(const std::optional<Time>& t) {
  if (t && (!epoch_ || *t - now_ > *epoch_)) epoch_ = *t - now_;
}

Lines Progress::timed(const std::string& sentence) const {
  const std::string lead = std::format("{:>7} ", format_duration(time_between(first_, last_)));
  return wrap_text(lead, sentence, {viewport_.width, lead.size() + 2});
}

// Reports that the job was paused or resumed between stages.
Lines Progress::feed_state(const Json& document) {
  const bool paused = text(document, "state") == "paused";
  if (paused == paused_) return {};
  paused_ = paused;
  Lines lines = end_stage();
  append_lines(lines, end_round());
  lines.emplace_back(paused ? "paused; clusterctl job resume continues it" : "resumed");
  return lines;
}

Lines Progress::feed_task(const Json& event) {
  if (const auto t = time_of(field(event, "t"))) {
    note_time(t);
    last_ = t;
    if (!first_) first_ = t;
    if (!stage_.start) stage_.start = t;
  }
  const std::string kind = text(event, "event");
  if (kind == "cancelled") return timed("the run was cancelled");
  if (kind == "task" && !event.contains("host")) {
    stage_.service = text(event, "service");
    stage_.task = text(event, "task");
    return {};
  }
  const auto it = stage_.nodes.find(text(event, "host"));
  if (it == stage_.nodes.end()) return {};  // a peer or an unknown host
  auto& [name, node] = *it;
  if (kind == "waiting") return feed_waiting(name, node, event);
  if (kind == "result") return feed_result(name, node, event);
  if (kind == "fact" && text(event, "name") == "clusterctl_differences")
    return feed_differences(name, field(event, "value"));
  if (kind != "task") return {};
  node.last = last_;
  node.service = text(event, "service");
  if (node.open.size() < kMaxPerNode) node.open.push_back(what(node.service, text(event, "task")));
  return announce(name, node, event);
}

// Returns a line for the first task of a service, since services may take turns. If the run of site
// includes the verification, that gets a line of its own.
Lines Progress::announce(const std::string& name, Node& node, const Json& event) {
  const bool verbose = style_ == Style::kVerbose;
  if (style_ == Style::kLive || (!verbose && stage_.batch > 0)) return {};
  const std::string service = text(event, "service");
  const bool verifies = stage_.name == "site" && text(event, "door") == "verify";
  const std::string label = verifies ? "verifying " + service : service;
  std::set<std::string>& announced = verbose ? node.announced : stage_.announced;
  if (service.empty() || announced.size() >= kMaxPerNode || !announced.insert(label).second)
    return {};
  return timed(verbose ? name + ": " + label : label);
}

// A log tells what happens to the first few nodes of a stage that fail or are held up.
bool Progress::narrates(const std::string& name) {
  if (style_ != Style::kLog) return style_ == Style::kVerbose;
  if (stage_.narrated.size() < kMostNarratedNodes) stage_.narrated.insert(name);
  return stage_.narrated.contains(name);
}

// Returns only the sentences that are new, and the number of tasks if those do not show its change.
Lines Progress::feed_waiting(const std::string& name, Node& node, const Json& event) {
  std::vector<std::string> now = texts(field(event, "value")), news;
  const auto more = std::clamp<int64_t>(number(field(event, "more")), 0, INT32_MAX);
  const size_t total = now.size() + static_cast<size_t>(more);
  if (now.size() > kMaxPerNode) now.resize(kMaxPerNode);
  for (const std::string& sentence : now) {
    if (!contains(node.remaining, sentence)) news.push_back(sentence);
  }
  if (total > 0 && total != node.remaining_count && (news.empty() || total > now.size()))
    news.push_back("still waiting for " + count(total, "task"));
  node.remaining = std::move(now);
  node.remaining_count = total;
  Lines lines;
  if (!narrates(name)) return lines;
  for (const std::string& sentence : news) append_lines(lines, timed(name + ": " + sentence));
  return lines;
}

Lines Progress::feed_result(const std::string& name, Node& node, const Json& event) {
  node.last = last_;
  if (text(event, "action") == "clusterctl_doors") {
    node.open.clear();
    if (!node.failure.empty()) return {};  // It repeats the failure of a task that it encloses.
  }
  node.service = text(event, "service");
  node.latest = what(node.service, text(event, "task"));
  if (!event.contains("item")) std::erase(node.open, node.latest);
  if (field(event, "changed") == true && text(event, "door") != "compare") ++node.changed;
  Lines lines = announce(name, node, event);
  const std::string status = text(event, "status");
  if (!node.remaining.empty() && status == "ok" && narrates(name))
    append_lines(lines, timed(name + ": this step is done"));
  node.remaining.clear();
  node.remaining_count = 0;
  const bool fails = status == "failed" || status == "unreachable";
  if (!fails || field(event, "ignored") == true || !node.failure.empty()) return lines;
  node.failure = text(event, "msg").empty() ? status : text(event, "msg");
  stage_.failed.push_back(name);
  const std::string where = node.service.empty() ? "" : " in " + node.service;
  if (narrates(name)) append_lines(lines, timed(name + ": " + status + where));
  return lines;
}

Lines Progress::feed_differences(const std::string& name, const Json& found) {
  if (!found.is_array()) return {};
  const bool verbose = style_ == Style::kVerbose;
  if (found.empty()) {
    stage_.up_to_date.push_back(name);
    done_.insert(name);
    return verbose ? timed(name + ": its services are up to date") : Lines{};
  }
  Lines lines;
  for (size_t i = 0; i < std::min(found.size(), kMaxPerNode); ++i) {
    const std::string sentence = what(text(found[i], "service"), text(found[i], "message"));
    if (verbose) {
      append_lines(lines, timed(name + ": differs: " + sentence));
    } else {
      stage_.differences.push_back({name, "differs: " + sentence});
    }
  }
  return lines;
}

// Names what the check of an update has found, before the batches change it.
Lines Progress::difference_lines() const {
  if (style_ == Style::kVerbose) return {};
  const bool few = job_nodes_ <= kFewNodes;
  const size_t most = few ? 20 : style_ == Style::kLive ? 3 : 10;
  const Brevity brevity = few ? Brevity{} : Brevity{.names = kShortestForm.names, .lines = 1};
  std::vector<RemarkGroup> groups = group_remarks(stage_.differences);
  std::ranges::stable_sort(groups, std::greater(), [](const auto& g) { return g.nodes.size(); });
  Lines lines;
  for (size_t i = 0; i < std::min(groups.size(), most); ++i)
    append_lines(lines, remark_lines("  ", groups[i], viewport_, brevity));
  if (groups.size() > most)
    lines.push_back("  … and " + count(groups.size() - most, "more difference"));
  append_lines(lines, viewport_.paragraph("  up to date: ",
                                          brief_names(stage_.up_to_date, kShortForm.names)));
  return lines;
}

// A stage event arrives when the stage starts. After a reconnect or a late attach, it is repeated
// with the stage's current state.
Lines Progress::feed_stage(const Json& stage) {
  note_time(time_of(field(stage, "t")));
  const std::string run = text(stage, "run");
  const std::string key = run.empty() ? text(stage, "name") : run;
  Lines lines = key == stage_.key ? Lines{} : begin_stage(key, stage);
  if (is_final_state(text(stage, "state"))) stage_.end = time_of(field(stage, "ended"));
  return lines;
}

Lines Progress::begin_stage(const std::string& key, const Json& stage) {
  Lines lines = end_stage();
  const int64_t batch = number(field(stage, "batch"));
  if (batch == 0 || batch != round_.batch) append_lines(lines, end_round());
  stage_ = Stage{};
  stage_.key = key;
  stage_.name = text(stage, "name");
  stage_.batch = batch;
  stage_.open = true;
  stage_.start = time_of(field(stage, "started"));
  if (!stage_.start) stage_.start = time_of(field(stage, "t"));  // Its run is about to start.
  note_time(stage_.start);
  if (!first_) first_ = stage_.start;
  if (stage_.start) last_ = stage_.start;
  const std::vector<std::string> targets = texts(field(stage, "nodes"));
  for (const std::string& name : targets) stage_.nodes.try_emplace(name);
  if (style_ == Style::kLive) return lines;
  const bool verbose = style_ == Style::kVerbose, observes = stage_.name == "observe";
  // The nodes of an observation are only those of the job, although it asks all managers.
  const std::string nodes =
      observes || targets.empty()
          ? ""
          : ": " + brief_names_with_count(targets, verbose ? 0 : kShortestForm.names);
  if (batch == 0) {
    append_lines(lines, viewport_.paragraph("", stage_.name + nodes));
  } else if (verbose || job_nodes_ <= kFewNodes) {
    append_lines(lines, timed(std::format("batch {}, {}{}", batch, stage_.name, nodes)));
  } else if (round_.nodes.empty() && !observes) {
    append_lines(lines, timed(std::format("batch {}{}", batch, nodes)));
  }
  return lines;
}

// Adds the stage to its round.
Lines Progress::end_stage() {
  if (!stage_.open) return {};
  stage_.open = false;
  if (round_.stages.empty()) round_.start = stage_.start;
  round_.batch = stage_.batch;
  round_.end = stage_.end ? stage_.end : last_;
  round_.stages.push_back(style_ == Style::kLive ? plain_stage(stage_.name) : stage_.name);
  if (stage_.name != "observe") {
    for (const auto& [name, node] : stage_.nodes) round_.nodes.insert(name);
    append_lines(round_.failed, stage_.failed);
    failed_.insert(stage_.failed.begin(), stage_.failed.end());
  }
  Lines lines = stage_.batch == 0 ? end_round() : Lines{};
  append_lines(lines, difference_lines());
  return lines;
}

// A log has told the beginning of the round and now gets its end. A terminal gets one line for all
// of it, and counts the rounds for which its screen has no room.
Lines Progress::end_round() {
  if (round_.stages.empty()) return {};
  const Round round = std::exchange(round_, Round{});
  if (round.batch > 0) done_.insert(round.nodes.begin(), round.nodes.end());
  const Ms took = time_between(round.start, round.end);
  if (style_ != Style::kLive) {
    if (round.batch > 0) return {};
    return viewport_.paragraph("", std::format("{}: ended after {}{}", round.stages[0],
                                               format_duration(took), failed_part(round.failed)));
  }
  if (job_nodes_ > kFewNodes && ++told_rounds_ > kMostToldRounds) {
    ++(round.batch > 0 ? untold_batches_ : untold_stages_);
    untold_time_ += took;
    return {};
  }
  const std::string nodes =
      brief_names_with_count({round.nodes.begin(), round.nodes.end()}, kShortestForm.names);
  const std::string line = std::format(
      "{}{}{}{}", round.batch > 0 ? std::format("batch {}: ", round.batch) : "",
      join(round.stages, ", "), nodes.empty() ? "" : " on " + nodes, failed_part(round.failed));
  const std::string lead = std::format("{:>7} ", format_duration(took));
  return wrap_text(lead, line, {viewport_.width, lead.size() + 2});
}

Lines Progress::end_job() {
  ended_ = true;
  Lines lines = end_stage();
  append_lines(lines, end_round());
  std::vector<std::string> untold;
  if (untold_batches_ > 0)
    untold.push_back(
        std::format("{} more {}", untold_batches_, untold_batches_ == 1 ? "batch" : "batches"));
  if (untold_stages_ > 0) untold.push_back(count(untold_stages_, "more stage"));
  if (!untold.empty())
    lines.push_back(std::format("{:>7} {}", format_duration(untold_time_), join(untold, " and ")));
  return lines;
}

}  // namespace clusterctl::cli
