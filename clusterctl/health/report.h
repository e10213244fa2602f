// The verdict on the cluster, with one row for each cause and its consequences folded under it.
// Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "health/checks.h"
#include "health/down_services.h"
#include "health/memory.h"

namespace clusterctl::health {

// The findings of one check that have the same subject.
struct Row {
  const Check* check = nullptr;
  std::string subject;
  Level level = Level::kWarning;
  Findings findings;
  std::vector<Row> folded;  // what follows from it, or has led to it
  Time since{};
  std::optional<Mute> mute;
  std::vector<DownService> down;  // the services that are down with its nodes

  std::string key() const;
  std::string title() const;
  // Returns the first three different messages.
  std::string detail() const;
  // Returns the words of its first finding, or else those of its check.
  std::string advice() const;
  // Returns a sentence with the second choice and its command, or "".
  std::string otherwise() const;
  // Returns the services of the swarm that it is about, or that are down with its nodes.
  std::set<std::string> workloads() const;
  // Returns the names of its nodes in natural order.
  std::vector<std::string> nodes() const;
  // Returns "worker[1-3]: the engine is down". Many scattered nodes are counted instead.
  std::string line() const;
  // Returns true if a finding that is folded under it says that the node does not answer.
  bool has_vanished(const fleet::Node* node) const;
  // Names each thing that is wrong. A mute ends when another one appears.
  std::set<std::string> items() const;
};

struct Report {
  Level verdict = Level::kUnknown;
  std::string summary;
  std::vector<Row> rows;   // the worst first, and the muted ones last
  std::vector<Row> notes;  // These change no verdict, and nobody is notified of them.
};

Report assess(const Facts& facts, const Memory& memory);

}  // namespace clusterctl::health
