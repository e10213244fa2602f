// Edit is the controller's transaction: it holds the lock, collects a Change and commits it.
//
//   Edit edit(core_, caller);
//   if (!edit.state()->tokens.count(id)) return fail(…);  // nothing has changed
//   edit.change.tokens[id] = std::nullopt;
//   return edit.commit();
//
// An Edit is the only way to lock the controller's mutex, so a parameter `Edit&` proves that the
// lock is held. The mutex is not recursive: a function that has an Edit must not call one that
// opens its own. An Edit stays in the thread that opened it.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/error.h"
#include "controller/state/caller.h"
#include "controller/state/change.h"
#include "fleet/snapshot.h"

namespace clusterctl::controller {

class Core;

class Edit {
 public:
  Edit(Core& core, Caller caller);
  Edit(const Edit&) = delete;
  Edit& operator=(const Edit&) = delete;

  const Core& core() const { return core_; }
  const Caller& caller() const { return caller_; }
  // These return the state of the last commit, without `change`.
  std::shared_ptr<const State> state() const;
  std::shared_ptr<const fleet::Snapshot> fleet() const { return state()->fleet; }
  Time now() const;

  // Stores `change` durably, all or nothing, and then publishes the new state. In either case
  // `change` is empty afterwards and the lock is still held, so another commit may follow.
  // A caller who is a person becomes the author of each commit, must be allowed to make the change
  // (permission.h), and is recorded in the audit.
  Status commit();
  void discard() { change = {}; }

  // Returns the id of the object that was created with this idempotency key (KeyTable::find).
  Result<std::optional<std::string>> find_key(const std::string& key,
                                              const std::string& digest) const;
  // Adds the key to `change`, so that it is committed together with the object `created_id`.
  void remember_key(const std::string& key, const std::string& digest,
                    const std::string& created_id);

  Change change;  // dropped unless it is committed

 private:
  friend class Wakeup;

  Core& core_;
  const Caller caller_;
  std::unique_lock<std::mutex> lock_;
};

// A value that the controller's mutex guards. It can only be reached with an Edit.
template <typename T>
class Guarded {
 public:
  T& get(const Edit&) { return value_; }

 private:
  T value_{};
};

}  // namespace clusterctl::controller
