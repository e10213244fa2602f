#include "job/record_pieces.h"

#include <algorithm>
#include <array>
#include <format>

#include "job/record_parts.h"

namespace clusterctl::job {
namespace {

constexpr size_t kMostStagesInOneRecord = 8;
// The head has this member in place of the pieces. It says how many entries each list has.
constexpr const char* kLengths = "in_pieces";

// Members of the record that are as large as the job, and that few steps change.
struct Section {
  const char* name;
  void (*fields)(JsonFields&, Job&);
  bool (*same)(const Job&, const Job&);
  bool optional = false;  // It has no piece until it has content.
};

bool same_work(const Job& a, const Job& b) {
  return a.work.changes == b.work.changes && a.undo_specs == b.undo_specs &&
         a.work.roles == b.work.roles && a.work.parts == b.work.parts &&
         a.work.undo_cleanup == b.work.undo_cleanup && a.work.undo_stages == b.work.undo_stages;
}

bool same_findings(const Job& a, const Job& b) {
  return a.problems == b.problems && a.warnings == b.warnings && a.freed == b.freed &&
         a.moved == b.moved && a.worked == b.worked && a.not_back == b.not_back &&
         a.downtimes == b.downtimes && a.troubles_before == b.troubles_before;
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
    Section{"packages", package_fields,
            [](const Job& a, const Job& b) {
              return a.packages == b.packages && a.failed_packages == b.failed_packages;
            },
            true},
};

struct ListCut {
  const char* member;
  size_t entries;  // in one piece

  size_t pieces_for(size_t length) const { return (length + entries - 1) / entries; }
  std::string name(size_t piece) const { return std::format("{}/{:06}", member, piece); }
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
      entries.push_back(encode_view(list[i]));
    record = Json{{"v", 1}, {cut.member, std::move(entries)}};
  }
  for (size_t piece = cut.pieces_for(list.size()); piece < cut.pieces_for(stored.size()); ++piece)
    out.changed[cut.name(piece)] = std::nullopt;
}

Json section_record(void (*fields)(JsonFields&, Job&), const Job& job) {
  return write_record([&](JsonFields& f) { fields(f, const_cast<Job&>(job)); });
}

Status read_piece(const std::string& key, const std::map<std::string, Json>& pieces,
                  const std::string& name, const FieldList& list) {
  const auto piece = pieces.find(name);
  if (piece == pieces.end()) return damaged_record(key, std::format("it lacks its piece {}", name));
  const Status read = read_record(piece->second, list);
  return read ? read : damaged_record(key + "/" + name, read.error());
}

template <typename T>
Status read_list(const ListCut& cut, const std::string& key, const Json& head,
                 const std::map<std::string, Json>& pieces, SharedList<T>& list) {
  size_t length = 0;
  const auto lengths = [&](JsonFields& f) { f.member(kLengths).required(cut.member, length); };
  if (auto read = read_record(head, lengths); !read) return damaged_record(key, read.error());
  for (size_t number = 0; number < cut.pieces_for(length); ++number) {
    std::vector<T> entries;
    const size_t expected = std::min(cut.entries, length - list.size());
    const Status read = read_piece(key, pieces, cut.name(number), [&](JsonFields& f) {
      JsonFields place = f.required(cut.member, entries);
      place.must_be(entries.size() == expected, std::format("a list of length {}", expected));
    });
    if (!read) return read;
    for (T& entry : entries) list.push_back(std::move(entry));
  }
  return {};
}

}  // namespace

bool is_stored_in_pieces(const Job& job) {
  return job.state != State::kQueued && !is_final(job.state) &&
         job.stages.size() > kMostStagesInOneRecord;
}

Pieces to_pieces(const Job& job, const Job* stored) {
  Pieces out{section_record(head_fields, job), {}};
  const Job none;
  const Job& before = stored ? *stored : none;
  for (const Section& section : kSections) {
    if ((stored || section.optional) && section.same(job, before)) continue;
    out.changed[section.name] = section_record(section.fields, job);
  }
  put_list(kStageCut, job.stages, before.stages, out);
  put_list(kNodeCut, job.nodes, before.nodes, out);
  put_list(kLedgerCut, job.undo_steps, before.undo_steps, out);
  return out;
}

bool is_head(const Json& record) {
  return record.contains(kLengths);
}

Result<Job> from_pieces(const std::string& key, const Json& head,
                        const std::map<std::string, Json>& pieces) {
  Job job;
  Status read = read_record(head, [&](JsonFields& f) { head_fields(f, job); });
  if (!read) return damaged_record(key, read.error());
  for (const Section& section : kSections) {
    if (section.optional && !pieces.contains(section.name)) continue;
    const auto list = [&](JsonFields& f) { section.fields(f, job); };
    if (read) read = read_piece(key, pieces, section.name, list);
  }
  if (read) read = read_list(kStageCut, key, head, pieces, job.stages);
  if (read) read = read_list(kNodeCut, key, head, pieces, job.nodes);
  if (read) read = read_list(kLedgerCut, key, head, pieces, job.undo_steps);
  if (!read) return fail(read.error());
  add_worker_roles(job);
  return job;
}

}  // namespace clusterctl::job
