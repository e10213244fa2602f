#include "lead/roster.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/strings.h"
#include "base/versions.h"
#include "lead/own_disk.h"

namespace clusterctl::lead {
namespace {

constexpr size_t kSafeGroup = 3;

// `says` follows the controller's name in a health check, and stands alone in its row of the list.
struct Flaw {
  const char* code;
  std::string says, hint;
};

void find_absence(const Entry& entry, std::vector<Flaw>& out) {
  const std::string remove = "clusterctl controller rm " + entry.contact.name;
  if (!entry.report) {
    out.push_back({"standby_missing", entry.started ? "does not answer" : "has not started yet",
                   "start clusterctl there; if the machine is gone, run " + remove});
  } else if (!entry.report->etcd_trouble.empty()) {
    out.push_back({"standby_missing", "cannot run its etcd: " + entry.report->etcd_trouble,
                   entry.report->etcd_hint});
  } else if (!entry.report->lead_trouble.empty()) {
    out.push_back({"standby_missing", "could not take the lead: " + entry.report->lead_trouble,
                   "remove the cause there, and restart its daemon"});
  } else if (!entry.report->copy_trouble.empty()) {
    out.push_back({"standby_missing", "cannot copy from the leader: " + entry.report->copy_trouble,
                   "check its disk, its clock, and that it reaches the port of the leader's API"});
  } else if (!entry.report->etcd_answers) {
    out.push_back({"standby_missing", "has an etcd that is not in touch with the others",
                   std::format("check clusterctl-etcd there, and that the ports {} and {} are open",
                               entry.contact.client_port, entry.contact.peer_port)});
  } else if (!entry.voter) {
    out.push_back({"standby_missing", "is still copying the state",
                   "wait a moment; if it stays so, run " + remove});
  }
}

// A controller with a newer etcd can join the group, but one with an older etcd cannot.
void find_other_etcd(const Report& report, const Report& leader, std::vector<Flaw>& out) {
  const auto own = version_numbers(report.etcd_version), led = version_numbers(leader.etcd_version);
  if (own.size() < 2 || led.size() < 2 || (own[0] == led[0] && own[1] == led[1])) return;
  out.push_back(
      {"controllers_differ",
       std::format("has etcd {}, and the leader {}", report.etcd_version, leader.etcd_version),
       "upgrade the older etcd, on one controller at a time"});
}

void find_differences(const Report& report, const Report& leader, std::vector<Flaw>& out) {
  if (report.version != leader.version) {
    out.push_back({"controllers_differ",
                   std::format("has version {}, and the leader {}", report.version, leader.version),
                   "upgrade the standbys, let the leader step down, and upgrade it"});
    return;  // The playbooks of two versions always differ.
  }
  if (report.playbooks != leader.playbooks) {
    out.push_back({"controllers_differ", "has other playbooks than the leader",
                   "install the same playbooks and roles on all controllers"});
  }
  if (!report.site.empty() && !leader.site.empty() && report.site != leader.site) {
    out.push_back({"controllers_differ", "has other site steps than the leader",
                   "copy the folder site beside the configuration to all controllers"});
  }
  std::vector<std::string> settings;
  for (const auto& [name, digest] : leader.settings) {
    const auto own = report.settings.find(name);
    if (own != report.settings.end() && own->second != digest) settings.push_back(name);
  }
  if (settings.empty()) return;
  out.push_back({"controllers_differ", "differs from the leader in " + join(settings, ", "),
                 "make the configurations agree, and restart the daemon that you changed"});
}

std::vector<Flaw> flaws_of(const Roster& roster, const Entry& entry) {
  std::vector<Flaw> out;
  if (!roster.majority) return out;
  find_absence(entry, out);
  const Entry* leader = roster.find(roster.leader);
  if (!entry.report || !leader || !leader->report || leader == &entry) return out;
  find_differences(*entry.report, *leader->report, out);
  find_other_etcd(*entry.report, *leader->report, out);
  if (!entry.report->low_disk.empty() && entry.report->etcd_trouble.empty())
    out.push_back({"disk_low", "is short of space: " + entry.report->low_disk, kFreeSpaceHint});
  if (!entry.report->lacks.empty()) {
    out.push_back({"standby_lacks_file", "lacks " + join(entry.report->lacks, ", "),
                   "copy it from the leader to the same path, or jobs fail when that one leads"});
  }
  return out;
}

std::string_view role_of(const Roster& roster, const Entry& entry) {
  if (!roster.majority) return entry.contact.name == roster.self ? "standby" : "missing";
  if (entry.contact.name == roster.leader) return "leader";
  if (!entry.voter) return "joining";
  return entry.report ? "standby" : "missing";
}

}  // namespace

static void convert(JsonFields& f, Report& report) {
  f.field("url", report.url);
  f.field("fingerprint", report.fingerprint);
  f.field("version", report.version);
  f.field("commit", report.build.commit);
  f.field("package", report.build.package);
  f.field("playbooks", report.playbooks);
  f.field("settings", report.settings);
  f.field("keys", report.keys);
  f.field("lacks", report.lacks);
  f.unless_empty("site", report.site);
  f.field("lead_trouble", report.lead_trouble);
  f.field("copy_trouble", report.copy_trouble);
  f.field("last_call", report.last_call);
  f.field("term", report.term);
  f.required("etcd_answers", report.etcd_answers);
  f.field("machine_id", report.machine_id);
  f.field("etcd_version", report.etcd_version);
  f.field("etcd_trouble", report.etcd_trouble);
  f.field("etcd_hint", report.etcd_hint);
  f.field("low_disk", report.low_disk);
}

Json to_json(const Report& report) {
  return encode_record(report);
}

Result<Report> stored_report(std::string_view text) {
  return parse_record(text).and_then(decode_record<Report>);
}

const Entry* Roster::find(const std::string& name) const {
  const auto found =
      std::ranges::find_if(entries, [&](const Entry& entry) { return entry.contact.name == name; });
  return found == entries.end() ? nullptr : &*found;
}

std::vector<const Entry*> Roster::ready_standbys() const {
  std::vector<const Entry*> out;
  for (const Entry& entry : entries) {
    if (majority && entry.contact.name != leader && entry.voter && entry.report &&
        entry.report->lead_trouble.empty() && entry.report->copy_trouble.empty())
      out.push_back(&entry);
  }
  return out;
}

std::vector<const Entry*> Roster::voting_standbys() const {
  std::vector<const Entry*> out;
  for (const Entry& entry : entries) {
    if (entry.contact.name != leader && entry.voter && entry.report && entry.report->etcd_answers)
      out.push_back(&entry);
  }
  return out;
}

int Roster::spare_votes() const {
  const auto voters = std::ranges::count_if(entries, &Entry::voter);
  return static_cast<int>(std::ssize(voting_standbys()) - voters / 2);
}

std::string Roster::oldest_etcd() const {
  std::string out;
  for (const Entry& entry : entries) {
    const std::string version = entry.report ? entry.report->etcd_version : "";
    if (out.empty() || is_older(version, out)) out = version;
  }
  return out;
}

std::vector<std::string> Roster::urls() const {
  std::vector<std::string> out;
  for (const Entry& entry : entries) {
    const std::string& url = entry.report ? entry.report->url : entry.last_url;
    if (!url.empty()) out.insert(entry.contact.name == leader ? out.begin() : out.end(), url);
  }
  return out;
}

Error removed_error(const std::string& name) {
  return fail(Code::kConflict, "removed_controller",
              std::format("the controller {} was removed from its group", name),
              "stop clusterctl here and delete its state; the machine can then join again")
      .error();
}

std::vector<Problem> problems_of(const Roster& roster) {
  if (!roster.majority && !roster.etcd_trouble.empty()) {
    return {{"no_majority",
             std::format("{} cannot run its etcd: {}", roster.self, roster.etcd_trouble),
             roster.etcd_hint, ""}};
  }
  if (!roster.majority) {
    return {
        {"no_majority", std::format("{} does not reach a majority of the controllers", roster.self),
         "bring the others back; if they are lost, run clusterctl controller disable --force", ""}};
  }
  std::vector<Problem> out;
  for (const Entry& entry : roster.entries) {
    for (Flaw& flaw : flaws_of(roster, entry))
      out.push_back({flaw.code,
                     entry.contact.name + " " + flaw.says,
                     std::move(flaw.hint),
                     "",
                     {},
                     entry.contact.name});
  }
  if (roster.entries.size() < kSafeGroup) {
    out.push_back({"standby_missing",
                   std::format("the group has {} of three controllers, so it can lose none",
                               roster.entries.size() == 1 ? "one" : "two"),
                   "run clusterctl controller token, and paste its line on another machine", ""});
  }
  return out;
}

Json roster_view(const Roster& roster) {
  Json list = Json::array();
  for (const Entry& entry : roster.entries) {
    const Report report = entry.report.value_or(Report());
    Json problems = Json::array();
    for (const Flaw& flaw : flaws_of(roster, entry)) problems.push_back(flaw.says);
    list.push_back({{"name", entry.contact.name},
                    {"address", entry.contact.address},
                    {"url", entry.report ? report.url : entry.last_url},
                    {"role", role_of(roster, entry)},
                    {"voter", entry.voter},
                    {"version", report.version},
                    {"commit", report.build.commit},
                    {"package", report.build.package},
                    {"playbooks", report.playbooks},
                    {"problems", std::move(problems)}});
  }
  return {{"group", true},
          {"self", roster.self},
          {"leader", roster.leader},
          {"majority", roster.majority},
          {"controllers", std::move(list)}};
}

}  // namespace clusterctl::lead
