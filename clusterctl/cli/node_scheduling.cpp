// Work that only changes the availability of nodes in the scheduler: `node drain`, `pause` and
// `activate`.
#include <fmt/format.h>

#include "cli/job_command.h"
#include "cli/job_factories.h"

namespace clusterctl::cli {
namespace {

class Scheduling : public JobCommand {
 public:
  using JobCommand::JobCommand;

 protected:
  void targets(Options& o) {
    names(o);
    selector(o);
    value(o, "host_group", "-g,--host-group", "GROUP", "instead of names: all nodes of this group");
    keep_on_failure(o, "leave a node that failed as it is, also its availability");
  }
  void general(Options& o) {
    limits(o);
    reason(o);
    ways(o);
  }

 private:
  Status check() const final {
    if (means_nobody({"selector", "host_group"})) {
      return usage(fmt::format("name the nodes to {}", name),
                   fmt::format("clusterctl node {} NAME…, or --selector, or --host-group", name));
    }
    if (nodes().empty() || !given("host_group")) return {};
    return usage("names and --host-group exclude each other here: it only selects nodes",
                 "clusterctl node update NAME --host-group=GROUP gives another group");
  }
};

class Drain final : public Scheduling {
 public:
  explicit Drain(const JobKind& kind)
      : Scheduling(kind,
                   "Take work off nodes: the scheduler moves it elsewhere, and that is "
                   "waited for") {
    details = attached(
        "Done through a manager; ends when nothing of the scheduler runs there and every replica "
        "that left\n"
        "runs elsewhere. When the deadline passes first, one line says what blocks, and the "
        "availability is\n"
        "put back (unless --keep-on-failure). Containers that the scheduler does not know stay.");
  }
  void options(Options& o) override {
    targets(o);
    max_unavailable(o);
    deadline(o);
    general(o);
  }
};

class Pause final : public Scheduling {
 public:
  explicit Pause(const JobKind& kind)
      : Scheduling(kind, "Give nodes no new work; what runs there goes on") {
    details =
        attached("clusterctl node activate ends it, clusterctl node drain also moves what runs.");
  }
  void options(Options& o) override {
    targets(o);
    general(o);
  }
};

class Activate final : public Scheduling {
 public:
  explicit Activate(const JobKind& kind) : Scheduling(kind, "Give nodes work again") {
    details = attached("What runs elsewhere stays there until it is started anew.");
  }
  void options(Options& o) override {
    targets(o);
    general(o);
  }
};

}  // namespace

CommandPtr make_node_drain(const JobKind& kind) {
  return std::make_unique<Drain>(kind);
}
CommandPtr make_node_pause(const JobKind& kind) {
  return std::make_unique<Pause>(kind);
}
CommandPtr make_node_activate(const JobKind& kind) {
  return std::make_unique<Activate>(kind);
}

}  // namespace clusterctl::cli
