#include "controller/state/writer.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/log.h"
#include "controller/state/records.h"

namespace clusterctl::controller {
namespace {

std::string event_key(uint64_t seq) {
  return std::format("events/{:020}", seq);
}

}  // namespace

std::shared_ptr<const State> Writer::state() const {
  MutexLock lock(mutex_);
  return state_;
}

void Writer::publish(State state) {
  auto next = std::make_shared<const State>(std::move(state));
  MutexLock lock(mutex_);
  state_ = std::move(next);
}

Status Writer::load() {
  const auto records = journal_.open();
  if (!records) return fail(records.error());
  auto stored = read_records(*records, own_host_);
  if (!stored) return fail(stored.error());
  for (const Error& fault : stored->left_out) log::warn("{}", fault.line());
  if (!stored->events.empty()) {
    oldest_seq_ = stored->events.front().seq;
    last_seq_ = stored->events.back().seq;
  }
  audit_.load(*records, stored->state);
  keys_.apply(stored->keys);
  events_.append(stored->events);
  publish(std::move(stored->state));
  return {};
}

// Stores the replaced values with the change, and drops the oldest revisions.
void Writer::put_revision(Change& change, Batch& batch) const {
  const auto now = state();
  auto record = revision_of(*now->fleet, change);
  if (!record) return;
  Revision& r = record->revision;
  r.number = next_revision(*now);
  r.time = clock_.now();
  if (r.what.empty()) r.what = "undo a job's spec change";
  const std::string key = revision_key(r.number), below = key + "/";
  batch.put(key, encode_record(r));
  for (const auto& [id, before] : record->nodes) batch.put(below + id, encode_record(before));
  if (record->globals) batch.put(below + "globals", {{"v", 1}, {"vars", *record->globals}});
  size_t kept = 1, nodes = r.nodes();
  for (auto it = now->revisions.rbegin(); it != now->revisions.rend(); ++it) {
    nodes += it->second->nodes();
    if (++kept <= kKeptRevisions && nodes <= kKeptRevisionNodes) continue;
    const std::string old = revision_key(it->first);
    batch.remove(old);
    batch.remove_below(old + "/");
    change.forgotten_revisions.insert(it->first);
  }
  change.revision = std::move(r);
}

// Numbers the new entries, and removes the displaced ones and those of removed nodes.
void Writer::put_history(Change& change, Batch& batch) const {
  for (const std::string& id : change.removed_nodes) batch.remove_below("history/" + id + "/");
  const auto gone = number_history(state()->history, change.history, clock_.now());
  for (const std::string& key : gone) batch.remove(key);
  for (const HistoryEntry& e : change.history)
    batch.put(history_key(e.node, e.number), encode_record(e));
}

void Writer::put_events(Change& change, Batch& batch) const {
  const uint64_t newest = last_seq_ + change.events.size();
  uint64_t seq = last_seq_;
  for (Event& event : change.events) {
    event.seq = ++seq;
    event.time = clock_.now();
    if (newest - seq >= EventLog::kKept) continue;  // beyond what is kept
    batch.put(event_key(event.seq), encode_record(event));
  }
  for (uint64_t old = oldest_seq_; seq - old + 1 > EventLog::kKept && old <= last_seq_; ++old)
    batch.remove(event_key(old));
}

Status Writer::commit(Change change) {
  if (auto done = journal_.finish(); !done) return done;
  Batch batch(journal_);
  put_records(*state(), change, batch);
  put_history(change, batch);
  put_revision(change, batch);
  put_events(change, batch);
  AuditEnds audit_ends = audit_.put(change, clock_.now(), batch);
  if (auto done = journal_.commit(batch.operations()); !done) return done;
  audit_.committed(change, std::move(audit_ends));
  if (!change.events.empty()) last_seq_ = change.events.back().seq;
  if (last_seq_ >= EventLog::kKept)
    oldest_seq_ = std::max(oldest_seq_, last_seq_ - EventLog::kKept + 1);
  keys_.apply(change.keys);
  publish(apply(*state(), change));
  events_.append(change.events);
  return {};
}

}  // namespace clusterctl::controller
