// Tells people of a fleet event, and says which events matter to them. Pure; any thread.
#pragma once

#include <string>

#include "controller/state/change.h"
#include "controller/state/event_log.h"

namespace clusterctl::controller {

// Returns whole sentences. The first line names the cluster and can stand alone, as a subject.
std::string event_text(const State& state, const Event& event);
// Returns such a first line.
std::string headline_of(const fleet::Cluster& cluster, const std::string& statement);

bool is_trouble(const State& state, const Event& event);
// Returns true if people need not hear of the event, or if a later one tells them.
bool is_routine(const State& state, const Event& event);

// Returns the first line for mail and chats, which begins with what has gone wrong.
std::string subject_of_trouble(const State& state, const Event& event);

}  // namespace clusterctl::controller
