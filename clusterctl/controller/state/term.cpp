#include "controller/state/term.h"

#include <algorithm>
#include <chrono>

#include "base/ids.h"
#include "controller/state/core.h"

namespace clusterctl::controller {
namespace {

void raise_term(Edit& edit, uint64_t at_least) {
  if (!edit.change.cluster) {
    edit.change.cluster = edit.fleet()->cluster;
    ++edit.change.cluster->version;
  }
  fleet::Cluster& cluster = *edit.change.cluster;
  cluster.term = std::max(cluster.term + 1, at_least);
  cluster.term_holder = random_base32(12);
}

}  // namespace

// A takeover adds 1 and takes longer than a second, so no term runs ahead of the clock.
void raise_term_above_older(Edit& edit, uint64_t seen) {
  const auto now = std::chrono::floor<std::chrono::seconds>(edit.now().time_since_epoch());
  raise_term(edit, std::max(seen + 1, static_cast<uint64_t>(std::max<int64_t>(now.count(), 0))));
}

void raise_term_at_start(Edit& edit) {
  const Settings& settings = edit.core().settings();
  if (settings.restored) return raise_term_above_older(edit);
  if (settings.takeover) raise_term(edit, 0);
}

}  // namespace clusterctl::controller
