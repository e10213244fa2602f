// The roster of a group's controllers, and the problems that follow from it.
// Each controller keeps a Report in etcd, which vanishes with it. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/build.h"
#include "base/error.h"
#include "base/json.h"
#include "lead/member.h"

namespace clusterctl::lead {

inline constexpr std::string_view kAddressPrefix = "group/seats/";
inline constexpr std::string_view kReportPrefix = "group/reports/";
inline constexpr std::string_view kUrlPrefix = "group/urls/";  // These outlast the reports.

struct Report {
  std::string url, fingerprint;  // of its API; only a leader with an open port has a fingerprint
  std::string version, playbooks;
  std::string site = {};  // a digest of the site's own steps; earlier releases report none
  std::map<std::string, std::string> settings;  // digests of those that should be the same on all
  std::vector<std::string> keys;                // the ids of its sealing keys
  std::vector<std::string> lacks;               // the files of variables that it does not have
  std::string lead_trouble;                     // why its last attempt to lead has failed
  std::string copy_trouble;                     // why it gets nothing from the leader
  // A leader that steps down sets a random text. A standby repeats it when it has copied all logs.
  std::string last_call;
  uint64_t term = 0;  // of its last leadership
  bool etcd_answers = true;
  std::string machine_id = {};
  std::string etcd_version = {};  // of its running etcd
  // Why its etcd does not run, and what to do, if the cause is known.
  std::string etcd_trouble = {}, etcd_hint = {};
  std::string low_disk = {};  // lead/own_disk.h
  Build build = {};
};
Json to_json(const Report& report);
Result<Report> stored_report(std::string_view text);

struct Entry {
  MemberAddress contact;
  uint64_t etcd_id = 0;  // 0: etcd does not list it
  bool voter = false;
  bool started = false;          // Its etcd has run at least once.
  std::optional<Report> report;  // nullopt: its daemon does not answer
  std::string last_url;          // the URL of its last report
};

struct Roster {
  std::string self, leader;  // names; `leader` is empty while nobody leads
  bool majority = false;     // If it is false, the entries are the last ones that were read.
  bool removed = false;      // This controller is no member any more.
  std::vector<Entry> entries = {};
  // These are from this controller's own report, which no etcd may have taken.
  std::string etcd_trouble = {}, etcd_hint = {};
  std::vector<std::string> damage = {};  // a line for each record that cannot be read

  const Entry* find(const std::string& name) const;
  // Returns the controllers that could take over now.
  std::vector<const Entry*> ready_standbys() const;
  // Returns the standbys whose etcd votes now.
  std::vector<const Entry*> voting_standbys() const;
  // Returns how many of those may stop before the group loses its majority.
  int spare_votes() const;
  // Returns the oldest version of etcd that a controller reports, or "".
  std::string oldest_etcd() const;
  // Returns the URLs of the controllers' APIs, the leader's first.
  std::vector<std::string> urls() const;
};

Error removed_error(const std::string& name);
// Returns the problems of the group, for the health checks.
std::vector<Problem> problems_of(const Roster& roster);
// Returns the answer of GET /v1/controllers, without the term.
Json roster_view(const Roster& roster);

}  // namespace clusterctl::lead
