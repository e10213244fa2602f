#include "job/record_pieces.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "job/record_parts.h"

namespace clusterctl::job {
namespace {

constexpr size_t kMostStagesInOneRecord = 8;
// The head has this member in place of the pieces. It says how many entries each list has.
constexpr const char* kLengths = "in_pieces";

// Members of the record that are as large as the job, and that few steps change.
struct Section {
  const char* name;
  Json (*fields)(const Job&);
  bool (*same)(const Job&, const Job&);
};

bool same_work(const Job& a, const Job& b) {
  return a.work.changes == b.work.changes && a.undo_specs == b.undo_specs &&
         a.work.roles == b.work.roles && a.work.parts == b.work.parts &&
         a.work.undo_cleanup == b.work.undo_cleanup && a.work.undo_stages == b.work.undo_stages;
}

bool same_findings(const Job& a, const Job& b) {
  return a.problems == b.problems && a.warnings == b.warnings && a.freed == b.freed &&
         a.moved == b.moved && a.troubles_before == b.troubles_before;
}

constexpr std::array kSections{
    Section{"request", request_fields,
            [](const Job& a, const Job& b) { return a.request == b.request; }},
    Section{"work", work_fields, same_work},
    Section{"later", later_fields,
            [](const Job& a, const Job& b) { return a.work.later == b.work.later; }},
    Section{"basis", basis_fields,
            [](const Job& a, const Job& b) { return a.work.basis == b.work.basis; }},
    Section{"findings", finding_fields, same_findings},
};

struct ListCut {
  const char* member;
  size_t entries;  // in one piece

  size_t pieces_for(size_t length) const { return (length + entries - 1) / entries; }
  std::string name(size_t piece) const { return fmt::format("{}/{:06}", member, piece); }
};
// A stage has a piece of its own, because one with all nodes is large.
constexpr ListCut kStageCut{"stages", 1}, kNodeCut{"nodes", 8}, kLedgerCut{"ledger", 16};

template <typename T>
void put_list(const ListCut& cut, const SharedList<T>& list, const SharedList<T>& stored,
              Pieces& out) {
  out.head[kLengths][cut.member] = list.size();
  std::vector<size_t> changed = list.unshared_with(stored);
  if (!list.empty() && list.size() < stored.size()) changed.push_back(list.size() - 1);
  for (const size_t index : changed) {
    const size_t piece = index / cut.entries;
    std::optional<Json>& record = out.changed[cut.name(piece)];
    if (record) continue;
    Json entries = Json::array();
    for (size_t i = piece * cut.entries; i < std::min(list.size(), (piece + 1) * cut.entries); ++i)
      entries.push_back(record_entry(list[i]));
    record = Json{{"v", 1}, {cut.member, std::move(entries)}};
  }
  for (size_t piece = cut.pieces_for(list.size()); piece < cut.pieces_for(stored.size()); ++piece)
    out.changed[cut.name(piece)] = std::nullopt;
}

tl::unexpected<Error> lacks_piece(const Json& head, std::string_view what) {
  return fail(Code::kInternal, "damaged",
              fmt::format("the record of job {} lacks a piece of its {}",
                          get_string(head, "id").value_or(""), what),
              "restore the state directory from a backup");
}

}  // namespace

bool is_stored_in_pieces(const Job& job) {
  return job.state != State::kQueued && !is_final(job.state) &&
         job.stages.size() > kMostStagesInOneRecord;
}

Pieces to_pieces(const Job& job, const Job* stored) {
  Pieces out{head_fields(job), {}};
  for (const Section& section : kSections) {
    if (stored && section.same(job, *stored)) continue;
    Json record = section.fields(job);
    record["v"] = 1;
    out.changed[section.name] = std::move(record);
  }
  const Job none;
  const Job& before = stored ? *stored : none;
  put_list(kStageCut, job.stages, before.stages, out);
  put_list(kNodeCut, job.nodes, before.nodes, out);
  put_list(kLedgerCut, job.undo_steps, before.undo_steps, out);
  return out;
}

bool is_head(const Json& record) {
  return record.contains(kLengths);
}

Result<Json> join_pieces(Json head, std::map<std::string, Json> pieces) {
  for (const Section& section : kSections) {
    if (!pieces[section.name].is_object()) return lacks_piece(head, section.name);
    head.update(pieces[section.name]);
  }
  for (const ListCut& cut : {kStageCut, kNodeCut, kLedgerCut}) {
    const auto length = static_cast<size_t>(get_int(head[kLengths], cut.member).value_or(-1));
    Json list = Json::array();
    for (size_t number = 0; list.size() < length; ++number) {
      Json& piece = pieces[cut.name(number)];
      if (!piece.contains(cut.member)) return lacks_piece(head, cut.member);
      for (Json& entry : piece[cut.member]) list.push_back(std::move(entry));
    }
    head[cut.member] = std::move(list);
  }
  head.erase(kLengths);
  return head;
}

}  // namespace clusterctl::job
