#include "controller/state/stored_plan.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/json_fields.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kPartBytes = 128 << 10;
// These are in the order of plan::Reading, whose last value is never stored.
constexpr std::array<std::string_view, 3> kReadings{"document", "changes", "whole"};

void wanted_fields(JsonFields& f, plan::DesiredFleet& w) {
  f.required("remove", w.remove);
  f.required("prune", w.prune);
  f.required("work", w.work);
  f.required("options", w.options).is_object();
  f.required("globals", w.globals).must_be(!w.globals || w.globals->is_object(), "an object");
  f.member("reading").must_exist().word(w.reading, kReadings);
}

void desired_node_row(JsonFields& f, plan::DesiredNode& node) {
  f.row(node.name, node.spec);
  if (f.reading()) f.item(1).must_be(node.spec.is_null() || node.spec.is_object(), "an object");
  if (f.reading() ? f.item(2).in() != nullptr : node.identity != fleet::Identity{})
    f.row(node.name, node.spec, node.identity.serial, node.identity.uuid, node.identity.macs);
}

void pin_rows(JsonFields& f, std::map<std::string, Pin>& pins) {
  std::vector<std::pair<std::string, Pin>> rows(pins.begin(), pins.end());
  f.each(rows, [](JsonFields& place, std::pair<std::string, Pin>& row) {
    place.row(row.first, row.second.id, row.second.generation, row.second.lifecycle);
  });
  if (f.reading()) pins.insert(rows.begin(), rows.end());
}

}  // namespace

// This is the first record, which has everything except the nodes.
static void convert(JsonFields& f, StoredPlan& p) {
  f.required("id", p.id).not_empty();
  f.required("initiator", p.initiator);
  f.required("title", p.title);
  f.required("created", p.created);
  f.required("job", p.job).must_be(p.job.is_null() || p.job.is_object(), "an object");
  f.required("globals", p.globals);
  f.required("new_ids", p.new_ids);
  f.unless_empty("confirmation", p.confirmation);
  f.required("secrets", p.secrets);
  f.required("applied", p.applied);
  f.required("jobs", p.jobs);
  pin_rows(f.member("pins").must_exist(), p.pins);
  JsonFields wanted = f.member("wanted").must_exist();
  if (wanted.in() && !wanted.in()->is_null()) p.wanted.emplace();
  if (p.wanted) wanted_fields(wanted, *p.wanted);
}

std::vector<Json> to_records(const StoredPlan& p) {
  std::vector<Json> out;
  out.push_back(encode_record(p));
  if (!p.wanted) return out;
  size_t bytes = kPartBytes;
  for (const plan::DesiredNode& node : p.wanted->nodes) {
    Json entry = write_view(
        [&](JsonFields& f) { desired_node_row(f, const_cast<plan::DesiredNode&>(node)); });
    const size_t size = dump_json(entry).size();
    if (bytes + size > kPartBytes) {
      Json part{{"v", 1}, {"nodes", Json::array()}};
      out.push_back(std::move(part));
      bytes = 0;
    }
    bytes += size;
    out.back()["nodes"].push_back(std::move(entry));
  }
  return out;
}

Result<StoredPlan> plan_from_records(const std::map<std::string, Json>& records) {
  const auto& [first_key, first] = *records.begin();
  auto out = decode_record<StoredPlan>(first);
  if (!out) return damaged_record(first_key, out.error());
  for (auto part = std::next(records.begin()); part != records.end(); ++part) {
    if (!out->wanted) return damaged_record(first_key, "it has nodes, but \"wanted\" is null");
    std::vector<plan::DesiredNode> nodes;
    const Status read = read_record(part->second, [&](JsonFields& f) {
      f.member("nodes").must_exist().each(nodes, desired_node_row);
    });
    if (!read) return damaged_record(part->first, read.error());
    std::ranges::move(nodes, std::back_inserter(out->wanted->nodes));
  }
  return out;
}

}  // namespace clusterctl::controller
