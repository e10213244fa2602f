#include "controller/state/edit.h"

#include <utility>

#include "controller/state/core.h"

namespace clusterctl::controller {
namespace {

// A key has no line feed, so the result equals no other caller's key and no bare one.
std::string key_of_caller(const Caller& caller, const std::string& key) {
  return key.empty() ? key : caller.name() + "\n" + key;
}

}  // namespace

Edit::Edit(Core& core, Caller caller)
    : core_(core), caller_(std::move(caller)), lock_(core.mutex_) {}

std::shared_ptr<const State> Edit::state() const {
  return core_.state();
}

Time Edit::now() const {
  return core_.clock().now();
}

Status Edit::commit() {
  if (caller_.is_person()) {
    change.by = caller_.name();
    change.reason = caller_.reason();
  }
  return core_.commit(*this, std::exchange(change, {}));
}

Result<std::optional<std::string>> Edit::find_key(const std::string& key,
                                                  const std::string& digest) const {
  auto own = core_.writer_.keys().find(key_of_caller(caller_, key), digest, now());
  if (!own || *own) return own;
  // Earlier releases stored keys without their caller. Those hold for all until they expire.
  return core_.writer_.keys().find(key, digest, now());
}

void Edit::remember_key(const std::string& key, const std::string& digest,
                        const std::string& created_id) {
  core_.writer_.keys().remember(key_of_caller(caller_, key), {digest, created_id, now()},
                                change.keys);
}

}  // namespace clusterctl::controller
