// The table of rotations that reach each node separately, and may therefore miss one.
// A node has the row's condition from the start of a rotation until a job has seen the new key in
// use there. While any node has it, the same request finishes that rotation. Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "plan/plan.h"

namespace clusterctl::plan {

namespace kind_name {
inline constexpr const char* kRotateSshKey = "rotate-ssh-key";
inline constexpr const char* kRotateSwarmCa = "rotate-swarm-ca";
inline constexpr const char* kRotateUnlockKey = "rotate-unlock-key";
}  // namespace kind_name

struct KeyRotation {
  std::string_view kind;
  std::string_view what;  // the argument of `clusterctl cluster rotate`
  std::string_view condition, reason;
  bool (*concerns)(const catalog::Catalog&, const fleet::Node&) = nullptr;

  // Returns the name of the secret that holds the controller's notes while it is unfinished.
  std::string record() const { return "rotation." + std::string(what); }
  std::string command() const { return "clusterctl cluster rotate " + std::string(what); }
};

std::span<const KeyRotation> key_rotations();
// Returns null if the kind of job is not in the table.
const KeyRotation* key_rotation_of(std::string_view kind);

// This variable of Stage::vars.own is true in a stage that begins a new rotation.
inline constexpr const char* kStartsRotation = "clusterctl_starts_rotation";

// This secret lists the replaced unlock keys, the newest first, while a manager may need one.
inline constexpr const char* kFormerUnlockKeys = "rotation.former-unlock-keys";
// Returns the variable that holds the scheduler's unlock key, or "" without a scheduler.
std::string unlock_key_variable(const catalog::Catalog& catalog);

}  // namespace clusterctl::plan
