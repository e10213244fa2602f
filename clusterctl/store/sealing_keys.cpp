#include "store/sealing_keys.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <format>

#include "base/strings.h"

namespace clusterctl::store {
namespace {

constexpr size_t kMaxRingBytes = 1 << 20;

std::optional<SealingKey> key_of_line(const std::string& line) {
  if (line.size() != 2 * SealingKey::kBytes) return std::nullopt;
  std::string bytes;
  for (const char* at = line.data(); at != line.data() + line.size(); at += 2) {
    unsigned char byte = 0;
    if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2) return std::nullopt;
    bytes += static_cast<char>(byte);
  }
  return SealingKey(std::move(bytes));
}

}  // namespace

Result<Ring> parse_ring(std::string_view text, std::string_view name) {
  const auto bad = [&](const std::string& what) {
    return fail(Code::kInvalid, "bad_sealing_key", std::format("{}{}", name, what),
                "put the file back from a backup, whose member keys/sealing-key it is");
  };
  Ring out;
  size_t number = 0;
  for (const std::string& whole : split(text, '\n')) {
    ++number;
    const std::string line = trim(whole.substr(0, whole.find('#')));
    if (line.empty()) continue;
    const auto key = key_of_line(line);
    if (!key) return bad(std::format(":{}: a sealing key must have 64 hex digits", number));
    merge_ring(out, {*key});
  }
  if (out.empty()) return bad(" holds no sealing key");
  return out;
}

std::string ring_text(const Ring& ring) {
  if (ring.empty()) return "";
  std::string out = "# The secrets in clusterctl's store cannot be read without this file.\n";
  for (const SealingKey& key : ring) {
    for (const char byte : key.bytes) out += std::format("{:02x}", static_cast<uint8_t>(byte));
    out += std::format("  # {}\n", key.id);
  }
  return out;
}

void merge_ring(Ring& ring, const Ring& more) {
  for (const SealingKey& key : more) {
    if (std::ranges::count(ring, key.id, &SealingKey::id) == 0) ring.push_back(key);
  }
}

Result<Ring> read_ring(const fs::path& file) {
  if (file.empty()) return Ring();
  const auto text = read_file(file, kMaxRingBytes);
  if (text) return parse_ring(*text, file.string());
  return text.error().code == Code::kNotFound ? Result<Ring>(Ring()) : fail(text.error());
}

Result<std::unique_ptr<SealingKeys>> SealingKeys::open(SealingPlace place) {
  auto ring = read_ring(place.file);
  if (!ring) return fail(ring.error());
  struct stat info{};
  if (!place.credential && ::stat(place.file.c_str(), &info) == 0 && (info.st_mode & 077) != 0) {
    return fail(Code::kInvalid, "bad_mode",
                std::format("the sealing key {} is open to others", place.file.string()),
                std::format("chmod 600 {}", place.file.string()));
  }
  return std::make_unique<SealingKeys>(std::move(place), std::move(*ring));
}

std::string SealingKeys::text() const {
  MutexLock lock(mutex_);
  return ring_text(ring_);
}

std::vector<std::string> SealingKeys::ids() const {
  MutexLock lock(mutex_);
  std::vector<std::string> out;
  for (const SealingKey& key : ring_) out.push_back(key.id);
  return out;
}

std::optional<SealingKey> SealingKeys::find(std::string_view id) const {
  MutexLock lock(mutex_);
  for (const SealingKey& key : ring_) {
    if (key.id == id) return key;
  }
  return std::nullopt;
}

Status SealingKeys::replace(std::string_view text) {
  const auto given = parse_ring(text, "the ring of the leader");
  if (!given) return fail(given.error());
  const auto is_held = [&](const SealingKey& key) { return find(key.id).has_value(); };
  if (!place_.fixed.empty() && std::ranges::all_of(*given, is_held)) return {};
  return change([&](Ring& ring) { ring = *given; });
}

Status SealingKeys::add(const SealingKey& key) {
  return change([&](Ring& ring) { merge_ring(ring, {key}); });
}

Status SealingKeys::drop(const std::vector<std::string>& ids) {
  return change([&](Ring& ring) {
    std::erase_if(ring, [&](const SealingKey& key) { return contains(ids, key.id); });
  });
}

// Daemons with different state directories may share the file, so it is read again under a lock.
Status SealingKeys::change(const std::function<void(Ring&)>& edit) {
  if (!place_.fixed.empty()) return fail(Code::kConflict, "sealing_key_fixed", place_.fixed);
  MutexLock lock(mutex_);
  std::error_code ec;
  const bool linked = fs::is_symlink(place_.file, ec);
  const fs::path file = linked ? fs::canonical(place_.file, ec) : place_.file;
  // The key may be on a disk that is not mounted yet.
  if (file.empty()) return fail(errno_error("follow the link", place_.file));
  const Fd folder(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.valid()) ::flock(folder.get(), LOCK_EX);
  auto ring = read_ring(file);
  if (!ring) return fail(ring.error());
  const std::string before = ring_text(*ring);
  merge_ring(*ring, ring_);
  edit(*ring);
  if (const std::string after = ring_text(*ring); after != before) {
    if (auto ok = write_file_atomic(file, after, 0600); !ok) return ok;
  }
  ring_ = std::move(*ring);
  return {};
}

}  // namespace clusterctl::store
