// Generators of identifiers and random secrets. Any thread.
// A node id has 12 characters of lower-case base32. Job, run and plan ids are ULIDs: 26 lower-case
// characters that sort by time. No two of them get the same millisecond.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/annotations.h"
#include "base/clock.h"

namespace clusterctl {

class Ids {
 public:
  virtual ~Ids() = default;
  virtual std::string node_id() = 0;
  virtual std::string ulid() = 0;
  // Makes all later ULIDs sort above this one, even if the clock is behind it.
  virtual void keep_above(const std::string& /*ulid*/) {}
};

class RandomIds final : public Ids {
 public:
  explicit RandomIds(const Clock& clock) : clock_(clock) {}
  std::string node_id() override;
  std::string ulid() override;
  void keep_above(const std::string& ulid) override;

 private:
  const Clock& clock_;
  Mutex mutex_;
  uint64_t last_ms_ GUARDED_BY(mutex_) = 0;
  unsigned char random_[10] GUARDED_BY(mutex_) = {};
};

// Returns the first 10 characters of a ULID, which no other one shares. Earlier releases gave
// several ids the same millisecond, so theirs are returned whole, as is any other text.
std::string short_ulid(const std::string& id);
// Returns the time at which a ULID was made, or nullopt for any other text.
std::optional<Time> ulid_time(const std::string& id);

// Returns `bytes` random bytes from the kernel as lower-case hexadecimal, for tokens and secrets.
std::string random_hex(size_t bytes);
// Returns random lower-case base32, with five random bits per character.
std::string random_base32(size_t characters);

}  // namespace clusterctl
