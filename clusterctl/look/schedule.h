// Decides when each node gets its next quick look, and which sessions stay open.
// Watched nodes keep their session and are asked every few seconds. The others take turns in a
// round, each with a login of its own. It is passive; one thread at a time may use it.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "look/settings.h"

namespace clusterctl::look {

using Steady = std::chrono::steady_clock::time_point;

struct Target {
  std::string id;
  std::string login;      // changes when the node's connection settings or services do
  bool watched = false;   // It is a manager, a registry node or a load balancer.
  bool troubled = false;  // It is watched too, if not too many are.
  bool away = false;      // Its presence is Disappeared, so it waits for its turn in the round.
  bool paused = false;    // A job works on it.
};

enum class Outcome {
  kSeen,
  kDoubted,  // The answer was bad news, which a second look has to confirm.
  kCutOff,   // It used a job's connection, which has ended. That says nothing about the node.
  kNoConnection,
  kRefused
};

class Schedule {
 public:
  explicit Schedule(Pace pace) : pace_(pace) {}

  // Replaces the targets. Returns the ids of those whose open sessions have to end.
  std::vector<std::string> set_targets(std::vector<Target> targets, Steady now);
  // Returns the nodes to look at now. Call finish() for each.
  std::vector<std::string> take_due(Steady now);
  // Returns true if the node's session should stay open.
  bool finish(const std::string& id, Outcome outcome, Steady now);
  // Looks at the node soon, unless it has refused the login.
  void hurry(const std::string& id, Steady now);
  // Looks at the node if its session is open, which needs no login. That happens at once, but at
  // most once a second, and after a look that is under way.
  void refresh(const std::string& id, Steady now);
  void refresh_watched(Steady now);

  std::chrono::seconds round() const;
  // Returns true while a node that can be looked at has not had its first look.
  bool catching_up() const;

 private:
  struct Entry {
    Target target;
    std::optional<Steady> due;    // Without it, the node waits for its turn in the round.
    std::optional<Steady> tried;  // the start of its last look
    int failures = 0;             // in a row
    bool refused = false, busy = false, open = false;
    bool outdated = false;  // Its login has changed during a look.
    bool again = false;     // A refresh has come during a look.
  };

  void update(Entry& entry, Target target, Steady now, std::vector<std::string>& closing);
  Entry* next_in_round(Steady now);

  Pace pace_;
  std::map<std::string, Entry> entries_;
  Steady next_login_{}, next_turn_{};
};

}  // namespace clusterctl::look
