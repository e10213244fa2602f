// The stored part of the cluster's health: mutes, incidents, data alarms, and each row's age.
// Plain values and their JSON; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/json.h"
#include "health/checks.h"

namespace clusterctl {
class JsonFields;
}

namespace clusterctl::health {

struct Mute {
  std::string code, reason, by;
  Time until{};
  Level level = Level::kWarning;  // These two say how bad it was when it was muted.
  std::set<std::string> items;
  bool operator==(const Mute&) const = default;
};

// Troubles that began together. Receivers hear of it once, and once more when it is over.
struct Incident {
  uint64_t id = 0;
  bool outage = false;
  Time opened{}, grown{};   // `grown` is when the last trouble joined it.
  Level told = Level::kOk;  // the worst level that receivers have heard of
  std::string summary;      // what they have heard
  std::map<std::string, std::optional<Time>> troubles;  // each with the time since when it is gone
  bool of_data = false;                   // Its troubles are data alarms (data_alarms.h).
  std::set<std::string> down = {};        // the services that receivers have heard to be down
  std::vector<std::string> details = {};  // the lines that follow the summary in a message
  // When its first trouble showed, which may be long before `opened`, and when its last one went.
  std::optional<Time> began = {}, ended = {};
  bool operator==(const Incident&) const = default;
};

struct Memory {
  std::vector<Mute> mutes;
  std::vector<Incident> incidents;
  uint64_t last_incident = 0;
  std::map<std::string, Time> since;         // by the key of a row
  std::vector<fleet::DataRisk> data_alarms;  // They outlast failed looks and restarts.
  bool operator==(const Memory&) const = default;
};

Json to_json(const Mute& mute);  // as the API shows it
void convert(JsonFields& f, Memory& memory);

}  // namespace clusterctl::health
