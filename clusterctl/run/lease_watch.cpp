#include "run/lease_watch.h"

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <sstream>

#include "base/process.h"

namespace clusterctl::run {
namespace {

int64_t milliseconds_since_boot() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1000000;
}

}  // namespace

std::optional<std::string> LeaseWatch::lost() {
  const auto is_gone = [&] { return ::access(file_.c_str(), F_OK) != 0 && errno == ENOENT; };
  if (file_.empty() || is_gone()) return std::nullopt;
  // The clock comes first: after a freeze in between, an old line would be held against a new time.
  const int64_t now = milliseconds_since_boot();
  const auto text = read_file(file_, 4096);
  if (!text && is_gone()) return std::nullopt;
  std::istringstream line(text.value_or(""));
  std::string boot, epoch;
  int64_t deadline = 0;
  if (!(line >> boot >> deadline >> epoch)) return "the controller's lease cannot be read";
  if (boot != boot_id()) return "the controller's lease is from an earlier boot";
  if (epoch_.empty()) epoch_ = epoch;
  if (epoch != epoch_) return "the controller has lost the lead since the run began";
  if (now >= deadline) return "the controller's lease has run out";
  return std::nullopt;
}

}  // namespace clusterctl::run
