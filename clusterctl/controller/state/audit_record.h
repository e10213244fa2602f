// The record of the audit, its hash, and the records that describe a commit (docs/access.md).
// The functions are pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "controller/state/caller.h"

namespace clusterctl::controller {

struct Change;
struct State;

inline constexpr std::string_view kAuditPrefix = "audit/";

// A record without its place in the chain. It never holds the value of a variable.
struct AuditEntry {
  std::string who = {};
  Trace trace = {};
  std::string act = {};  // the kind of a job, or the word for its route
  std::string what = {};
  std::vector<std::pair<std::string, std::string>> nodes = {};  // name and id
  std::string job = {};
  std::string reason = {};
  std::string outcome = "done";
  uint64_t count = 1;  // the number of refused attempts for which it stands
};

// Says up to which record the audit expires.
struct AuditCut {
  uint64_t number = 0;
  std::string hash;
};

// Returns an entry for this caller, with the word for its route as the act.
AuditEntry audit_entry_of(const Caller& caller, std::string what = "");

// The traces of the requests that queued the unfinished jobs, by job id.
using JobTraces = std::map<std::string, Trace>;

// Returns what the audit says about a commit: a person's change, a new job, or the end of one.
std::vector<AuditEntry> audit_entries_of(const State& before, const Change& change,
                                         const Caller& caller, const JobTraces& traces);

// Splits an entry with very many nodes, so that each record is one value of the store.
std::vector<AuditEntry> split_by_size(AuditEntry entry);

// Returns the record as it is stored and shown. `previous` is the hash of the one before.
Json audit_record(const AuditEntry& entry, uint64_t number, Time time, const std::string& previous);
Trace trace_of_record(const Json& record);
// Returns the SHA-256 of the record's compact text with sorted keys and without "hash".
std::string audit_hash(Json record);

}  // namespace clusterctl::controller
