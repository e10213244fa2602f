// The ring of keys that seal the store, kept in one file with mode 0600. Any thread.
//
// The file has one key a line as 64 hex digits, the newest last, and may have comments. The store
// itself says which key it uses (sealed_store.h), so further keys do no harm.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/annotations.h"
#include "store/sealed_value.h"
#include "store/sealing_place.h"

namespace clusterctl::store {

using Ring = std::vector<SealingKey>;

// Fails with kInvalid "bad_sealing_key". Errors call the text `name`, and never repeat it.
Result<Ring> parse_ring(std::string_view text, std::string_view name);
std::string ring_text(const Ring& ring);
// Appends the keys that `ring` lacks.
void merge_ring(Ring& ring, const Ring& more);
// Returns no keys if the file is missing.
Result<Ring> read_ring(const fs::path& file);

class SealingKeys {
 public:
  // Reads the file and writes nothing. The ring is empty if the file is missing.
  static Result<std::unique_ptr<SealingKeys>> open(SealingPlace place);
  // Holds these keys without reading the file.
  SealingKeys(SealingPlace place, Ring ring) : place_(std::move(place)), ring_(std::move(ring)) {}

  const SealingPlace& place() const { return place_; }
  // Returns the content of the file, which is a secret, or "" for an empty ring.
  std::string text() const;
  std::vector<std::string> ids() const;  // the newest last
  std::optional<SealingKey> find(std::string_view id) const;

  // These save the file before they change the ring, and write nothing if it stays the same. In a
  // fixed place they fail with kConflict "sealing_key_fixed".
  // Takes the text() of another ring. A fixed ring accepts it if it has all of those keys.
  Status replace(std::string_view text);
  Status add(const SealingKey& key);
  Status drop(const std::vector<std::string>& ids);

 private:
  Status change(const std::function<void(Ring&)>& edit);

  const SealingPlace place_;
  mutable Mutex mutex_;
  Ring ring_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::store
