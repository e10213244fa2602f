#include "health/incidents.h"

#include <algorithm>
#include <format>
#include <map>

#include "base/time.h"
#include "health/alarm_text.h"
#include "health/data_alarms.h"
#include "health/lasting_faults.h"

namespace clusterctl::health {
namespace {

// The waits follow the interval of the looks. The comments give them for the usual 10 s.
struct Patience {
  explicit Patience(std::chrono::milliseconds interval)
      : settle(interval * 3 / 2),
        over(interval * 3 / 2),
        gather(interval * 6),
        upkeep(interval * 60) {}

  std::chrono::milliseconds
      settle;  // After 15 s, each manager has had its looks, and the incident is told.
  std::chrono::milliseconds over;    // A trouble is over when it has stayed away for 15 s.
  std::chrono::milliseconds gather;  // A new trouble joins an incident that grew in the last 60 s.
  std::chrono::milliseconds upkeep;  // What is no outage has to last for 10 minutes.
};

// Maps each present trouble to its worst row. A name begins with the id of its node, if it has one.
using Troubles = std::map<std::string, const Row*>;

// An outage keeps its name while more is learnt of it, such as that the machine is off.
std::string trouble_name(const Row& row, const Finding& finding) {
  if (finding.node && row.check->outage) return finding.node->id + "/";
  return std::format("{}/{}/{}", finding.node ? finding.node->id : "", finding.code, finding.item);
}

std::string node_of(const std::string& trouble) {
  return trouble.substr(0, trouble.find('/'));
}

Troubles troubles_in(const Report& report) {
  Troubles out;
  for (const Row& row : report.rows) {
    for (const Finding& finding : row.findings) out.emplace(trouble_name(row, finding), &row);
  }
  return out;
}

// The incident of a service stays open while that service lacks tasks.
bool is_of_short_service(const std::string& trouble, const Facts& facts) {
  const auto shortage = facts.looked.shortages.find(trouble.substr(trouble.rfind('/') + 1));
  return node_of(trouble).empty() && shortage != facts.looked.shortages.end() &&
         !shortage->second.paused && has_usable_workloads(facts);
}

// Updates the troubles of an incident. One stays while a job works on its node, which may fail.
void forget_gone(Incident& incident, const Troubles& present, const Facts& facts,
                 const Patience& patience) {
  for (auto& [name, gone] : incident.troubles) {
    const bool stays = present.contains(name) || facts.busy.contains(node_of(name)) ||
                       is_of_short_service(name, facts);
    gone = stays ? std::nullopt : std::optional(gone.value_or(facts.now));
  }
  std::erase_if(incident.troubles, [&](const auto& entry) {
    if (!entry.second || std::chrono::abs(facts.now - *entry.second) < patience.over) return false;
    incident.ended = std::max(incident.ended, entry.second);
    return true;
  });
}

bool is_active(const Incident& incident) {
  return std::ranges::any_of(incident.troubles, [](const auto& entry) { return !entry.second; });
}

// While a job brings a cluster back, what else shows belongs to the same incident.
bool is_being_repaired(const Incident& incident, const Facts& facts) {
  return incident.told == Level::kCritical &&
         std::ranges::any_of(incident.troubles, [&](const auto& entry) {
           return facts.awaited.contains(node_of(entry.first));
         });
}

// A row is as old as its first finding, which may belong to an earlier incident.
Time start_of_trouble(const Memory& memory, const Row& row, Time now) {
  for (const Finding& finding : row.findings) {
    const std::string name = trouble_name(row, finding);
    for (const Incident& one : memory.incidents) {
      if (one.troubles.contains(name)) return now;
    }
  }
  return std::min(row.since, now);
}

void add_trouble(Memory& memory, const std::string& name, const Row& row, const Facts& facts,
                 const Patience& patience) {
  const Time now = facts.now;
  auto& all = memory.incidents;
  if (std::ranges::any_of(all, [&](const Incident& one) { return one.troubles.contains(name); }))
    return;
  const bool outage = row.check->outage, of_data = row.check->data_alarm;
  // A second manager that fails makes the incident of the first one worse, however old that is.
  auto joined = std::ranges::find_if(all, [&](const Incident& one) {
    return row.level == Level::kCritical && !of_data &&
           std::ranges::any_of(row.findings, [&](const Finding& f) {
             return one.troubles.contains(trouble_name(row, f));
           });
  });
  if (joined == all.end()) {
    joined = std::ranges::find_if(all, [&](const Incident& one) {
      // Each data alarm is told, so it joins no incident that receivers know.
      if (of_data || one.of_data) return of_data && one.of_data && one.told == Level::kOk;
      const bool recent =
          now - one.grown < patience.gather && (one.told == Level::kOk || is_active(one));
      return one.outage == outage && (recent || is_being_repaired(one, facts));
    });
  }
  if (joined == all.end())
    joined = all.insert(all.end(),
                        {++memory.last_incident, outage, now, now, Level::kOk, "", {}, of_data});
  joined->began =
      std::min(joined->began.value_or(joined->opened), start_of_trouble(memory, row, now));
  joined->grown = now;
  joined->troubles[name] = std::nullopt;
}

// A row may also have the nodes of another incident.
std::vector<DownService> down_in(const Incident& incident, const std::set<const Row*>& rows) {
  std::vector<DownService> out;
  for (const Row* row : rows) {
    std::ranges::copy_if(row->down, std::back_inserter(out), [&](const DownService& one) {
      return incident.troubles.contains(one.node->id + "/");
    });
  }
  return out;
}

// Tells the receivers if the incident is new to them, has become worse, or has stopped a service
// that they have not heard of.
void tell(Incident& incident, const Troubles& present, std::vector<News>& news) {
  std::set<const Row*> rows;  // in the order of the report
  for (const auto& [name, gone] : incident.troubles) {
    const auto it = present.find(name);
    if (it != present.end() && !it->second->mute) rows.insert(it->second);
  }
  if (rows.empty()) return;
  const Row& worst = **rows.begin();
  const bool worse = worst.level == Level::kCritical && incident.told != Level::kCritical;
  const std::vector<DownService> down = down_in(incident, rows);
  const size_t known = incident.down.size();
  for (const DownService& one : down) incident.down.insert(one.name);
  if (incident.told != Level::kOk && !worse && incident.down.size() == known) return;
  incident.told = std::max(incident.told, worst.level);
  incident.details = alarm_text({rows.begin(), rows.end()});
  incident.summary = worst.line();
  if (rows.size() > 1) incident.summary += std::format(" (and {} more)", rows.size() - 1);
  std::string message = std::format("{}: {}", word(worst.level), incident.summary);
  if (!down.empty()) message += "; " + down_sentence(down);
  news.push_back({event::kRaised, std::move(message), incident.id});
}

// While a service lacks its data, "the incident is over" would be read as an all-clear for it.
bool has_data_alarm(const Memory& memory, const Troubles& present) {
  const auto is_heard = [&](const auto& trouble) {
    const auto row = present.find(trouble.first);
    return row == present.end() || !row->second->mute;
  };
  return std::ranges::any_of(memory.incidents, [&](const Incident& one) {
    return one.of_data && std::ranges::any_of(one.troubles, is_heard);
  });
}

void clear_ended(Memory& memory, Time now, std::vector<News>& news) {
  for (const Incident& incident : memory.incidents) {
    if (!incident.troubles.empty()) continue;
    const auto lasted = incident.ended.value_or(now) - incident.began.value_or(incident.opened);
    news.push_back({event::kCleared,
                    std::format("over after {}: {}", format_duration(lasted), incident.summary),
                    incident.id});
  }
  std::erase_if(memory.incidents, [](const Incident& one) { return one.troubles.empty(); });
}

// Returns "" if the mute goes on. A check may only seem mended while the daemon starts, or while a
// job works on the node.
std::string_view end_of(const Mute& mute, const Report& report, const Facts& facts, bool starting) {
  if (mute.until <= facts.now) return "its time is over";
  const auto row =
      std::ranges::find(report.rows, mute.code, [](const Row& one) { return one.check->code; });
  if (row != report.rows.end()) return row->mute ? "" : "it has become worse";
  const bool hidden = starting || std::ranges::any_of(mute.items, [&](const std::string& item) {
                        return facts.busy.contains(node_of(item));
                      });
  return hidden ? "" : "it has no row any more";
}

}  // namespace

std::vector<News> advance(Memory& memory, const Report& report, const Facts& facts, bool starting) {
  const Patience patience(facts.looked.interval);
  std::vector<News> news;
  std::erase_if(memory.mutes, [&](const Mute& mute) {
    const std::string_view why = end_of(mute, report, facts, starting);
    if (!why.empty()) news.push_back({event::kUnmuted, std::format("{}: {}", mute.code, why)});
    return !why.empty();
  });
  memory.data_alarms = open_data_alarms(facts, memory);
  if (!starting) memory.since.clear();
  for (const Row& row : report.rows) memory.since[row.key()] = row.since;
  for (const Row& note : report.notes) memory.since[note.key()] = note.since;

  const Troubles present = troubles_in(report);
  for (Incident& incident : memory.incidents) {
    if (!starting) forget_gone(incident, present, facts, patience);
  }
  for (const auto& [name, row] : present) {
    const bool unseen = row->check->code == code::kNotSeen;
    const bool urgent = row->check->outage || row->level == Level::kCritical;
    if (row->mute || !row->check->notifies || (unseen && (starting || !facts.looked.off.empty())) ||
        (!urgent && facts.now - row->since < patience.upkeep))
      continue;
    add_trouble(memory, name, *row, facts, patience);
  }
  for (Incident& incident : memory.incidents) {
    if (incident.of_data || std::chrono::abs(facts.now - incident.opened) >= patience.settle)
      tell(incident, present, news);
  }
  std::erase_if(memory.incidents,
                [](const Incident& one) { return one.troubles.empty() && one.told == Level::kOk; });
  if (!has_data_alarm(memory, present)) clear_ended(memory, facts.now, news);
  return news;
}

}  // namespace clusterctl::health
