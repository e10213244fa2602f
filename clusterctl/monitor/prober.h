// The prober, which tracks whether nodes are up by probing each accepted node once per interval.
// Several misses in a row make a node Disappeared; one answer makes it Discovered. If more than
// half of the present nodes fall silent within one interval, the controller assumes that it is
// isolated itself and records no disappearance until most are back.
//
// Every second probe of a node is left out while a job's login to it lasts, because `ufw limit ssh`
// counts probes too. None is left out after any node has begun to miss.
//
// The prober needs no durable state. It compares its findings with the stored presence, so a
// finding that could not be stored comes up again.
//
// It is passive: one thread calls turn() (in the daemon, that of prober_thread.h).
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "fleet/snapshot.h"
#include "monitor/dialer.h"

namespace clusterctl::monitor {

struct Finding {
  std::string node;  // id
  fleet::Presence presence = fleet::Presence::kUnknown;
  std::optional<Time> answered;  // the last answer that this prober saw
};

// Lets the prober read the fleet and record its findings. The prober's thread calls it.
class Fleet {
 public:
  virtual ~Fleet() = default;
  virtual std::shared_ptr<const fleet::Snapshot> fleet() const = 0;
  virtual Status record(const std::vector<Finding>& findings) = 0;
  virtual Status isolated(std::optional<Time> since, const std::string& message) = 0;
  virtual bool is_logged_in(const std::string& id) const = 0;
};

using Steady = std::chrono::steady_clock::time_point;

struct Options {
  std::chrono::milliseconds interval{15'000};
  std::chrono::milliseconds timeout{5'000};
  int misses = 3;
  size_t parallel = 128;  // the maximum number of probes in flight
  std::function<Steady()> now = [] { return std::chrono::steady_clock::now(); };
  // Returns a random number from 0 to 1, used to spread the probes over time.
  std::function<double()> chance = [] { return 0.5; };
};

class Prober {
 public:
  Prober(Options options, Fleet& watched, Dialer& dialer, const Clock& clock);

  // Processes the answers and starts the probes that are due. Returns how long the caller may wait
  // if no answer arrives.
  std::chrono::milliseconds turn(const std::vector<Answer>& answers);

 private:
  struct Target {
    std::string addr;
    int port = 22;
    Steady due{};
    std::optional<uint64_t> probe;  // the probe in flight
    Steady deadline{};
    int misses = 0;  // in a row
    Steady first_miss{};
    std::optional<Time> answered;
    bool spared = false;  // Its last probe was left out.
  };
  using Targets = std::map<std::string, Target>;

  void read_fleet(Steady now);
  void take(const Answer& answer, Steady now);
  void expire_probes(Steady now);
  void start_due(Steady now);
  void end_probe(Targets::iterator it, bool there, Steady now);
  void plan_next(Targets::iterator it, Steady now);
  void stop_sparing(Steady now);
  void forget(Targets::iterator it);
  void judge(Steady now);
  void reprobe(const std::string& id, Target& t, Steady now);
  bool falls_silent_together(const std::vector<std::string>& gone) const;
  bool majority_is_back() const;
  bool present(const std::string& id) const;
  std::chrono::milliseconds until_next(Steady now) const;

  const Options options_;
  Fleet& fleet_;
  Dialer& dialer_;
  const Clock& clock_;
  std::shared_ptr<const fleet::Snapshot> snapshot_;  // the newest
  std::shared_ptr<const fleet::Snapshot> read_;      // the one that targets_ was built from
  Steady next_read_{};
  Targets targets_;                               // by node id
  std::set<std::pair<Steady, std::string>> due_;  // targets without a probe in flight
  std::map<uint64_t, std::string> probes_;        // in flight, ordered by age and thus by deadline
  uint64_t last_probe_ = 0;
  std::set<std::string> to_judge_;  // nodes that answered or hit the miss limit since judge() ran
  Steady spares_from_{};
  bool isolated_ = false;
};

}  // namespace clusterctl::monitor
