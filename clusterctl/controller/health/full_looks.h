// Takes full looks: runs of look.yml that find drift and all else that a verify would.
// One thread runs them in small batches while no job runs. Any thread may call it.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/annotations.h"
#include "controller/state/core.h"
#include "look/merge.h"
#include "look/schedule.h"

namespace clusterctl::controller {

// Adds a node that a look has examined to the change. It is stored only if a finding has changed.
void put_looked_node(Change& change, const fleet::Node& before, fleet::Node after);

class FullLooks {
 public:
  explicit FullLooks(Core& core) : core_(core) {}

  // Does nothing if the settings turn looks or full looks off.
  void start();
  void stop() { thread_ = {}; }

  // Only a node whose last quick look has succeeded gets a full one.
  void set_visible(const std::string& id, bool visible) EXCLUDES(mutex_);
  // Gives the node a full look soon.
  void request(const std::string& id) EXCLUDES(mutex_);
  // A full look would report a node as drifted that a run outside any job has paused for a moment.
  void suspend(bool on) { suspended_ = on; }

 private:
  struct Turn {
    look::Steady known{};  // the first quick look
    std::optional<look::Steady> last;
    bool visible = false, requested = false;
    bool doubted = false;  // The last result was bad news, and waits for a second one.
  };

  void loop(const std::stop_token& stop) EXCLUDES(mutex_);
  Turn& turn_of(const std::string& id) REQUIRES(mutex_);
  std::optional<look::Steady> due_time(const Turn& turn, const fleet::Node& node) const;
  // Returns the ids of the next batch.
  std::vector<std::string> take_due(const fleet::Snapshot& fleet) EXCLUDES(mutex_);
  void run(const State& state, const std::vector<std::string>& ids, const std::stop_token& stop)
      EXCLUDES(mutex_);
  void record(const std::map<std::string, look::FullLook>& found, Time began) EXCLUDES(mutex_);

  Core& core_;
  std::atomic<bool> suspended_ = false;
  Mutex mutex_;
  std::map<std::string, Turn> turns_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace clusterctl::controller
