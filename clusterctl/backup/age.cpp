#include "backup/age.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <format>

#include "backup/age_crypto.h"
#include "backup/age_header.h"
#include "backup/age_keys.h"
#include "backup/age_stanzas.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr size_t kAgeChunk = 64 << 10, kAgeSealedChunk = kAgeChunk + age::kTagBytes;
constexpr size_t kAgeFileKeyBytes = 16, kAgeNonceBytes = 16;

struct AgeInput {
  Fd fd;
  uint64_t size = 0;
};

// O_NONBLOCK keeps a named pipe from blocking before it is refused.
Result<AgeInput> open_age_input(const fs::path& file) {
  Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (!fd.valid() || ::fstat(fd.get(), &status) != 0) return fail(errno_error("open", file));
  if (!S_ISREG(status.st_mode)) {
    return fail(Code::kInvalid, "no_file",
                std::format("{} is not a regular file", one_line(file.string())), "name a file");
  }
  return AgeInput{std::move(fd), static_cast<uint64_t>(status.st_size)};
}

// Returns fewer bytes only at the end of the file.
Result<std::string> read_age_bytes(const Fd& fd, const fs::path& file, uint64_t at, size_t bytes) {
  std::string out(bytes, '\0');
  size_t have = 0;
  while (have < bytes) {
    const ssize_t n = ::pread(fd.get(), &out[have], bytes - have, static_cast<off_t>(at + have));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return fail(errno_error("read", file));
    if (n == 0) break;
    have += static_cast<size_t>(n);
  }
  out.resize(have);
  return out;
}

Status write_age_bytes(int fd, const fs::path& file, std::string_view bytes) {
  return write_all(fd, bytes).transform_error([&file](Error error) {
    const std::string cause = error.message.substr(error.message.rfind(": "));
    error.message = "cannot write " + file.string() + cause;
    return error;
  });
}

Result<age::Header> read_age_header(const AgeInput& in, const fs::path& file) {
  const auto start = read_age_bytes(in.fd, file, 0, age::kMaxHeaderBytes);
  if (!start) return fail(start.error());
  return age::parse_header(*start, file.string());
}

}  // namespace

Result<AgeWriter> AgeWriter::create(int fd, const fs::path& file, const AgeLock& lock) {
  const age::Bytes file_key = age::random_bytes(kAgeFileKeyBytes);
  const age::Bytes nonce = age::random_bytes(kAgeNonceBytes);
  if (!file_key || !nonce) return age::crypto_failed();
  const auto header = age::wrap_file_key(*file_key, lock);
  if (!header) return fail(header.error());
  const age::Bytes key = age::hkdf_sha256(*file_key, *nonce, "payload");
  if (!key) return age::crypto_failed();
  if (auto ok = write_age_bytes(fd, file, *header + *nonce); !ok) return fail(ok.error());
  AgeWriter out;
  out.fd_ = fd;
  out.file_ = file;
  out.key_ = *key;
  return out;
}

// A full chunk waits for more content, because the last chunk is sealed differently.
Status AgeWriter::write(std::string_view content) {
  while (!content.empty()) {
    if (pending_.size() == kAgeChunk) {
      if (auto ok = write_chunk(false); !ok) return ok;
    }
    const std::string_view part = content.substr(0, kAgeChunk - pending_.size());
    pending_ += part;
    content.remove_prefix(part.size());
  }
  return {};
}

Status AgeWriter::finish() {
  return write_chunk(true);
}

Status AgeWriter::write_chunk(bool last) {
  const age::Bytes sealed = age::seal(key_, {chunks_++, last}, pending_);
  pending_.clear();
  if (!sealed) return age::crypto_failed();
  return write_age_bytes(fd_, file_, *sealed);
}

Result<AgeReader> AgeReader::open(const fs::path& file, const AgeKeys& keys) {
  auto in = open_age_input(file);
  if (!in) return fail(in.error());
  const auto header = read_age_header(*in, file);
  if (!header) return fail(header.error());
  const uint64_t first = header->size + kAgeNonceBytes;
  if (in->size <= first) return age::damaged_file(file.string(), "it is cut off");
  const uint64_t chunks = (in->size - first + kAgeSealedChunk - 1) / kAgeSealedChunk;
  // Each chunk has a tag, and only an empty file ends with an empty chunk.
  const uint64_t tail = in->size - first - (chunks - 1) * kAgeSealedChunk;
  if (tail < age::kTagBytes + (chunks > 1 ? 1 : 0))
    return age::damaged_file(file.string(), "it is cut off, or its end was changed");
  const auto file_key = age::unwrap_file_key(*header, keys, file.string());
  if (!file_key) return fail(file_key.error());
  const auto nonce = read_age_bytes(in->fd, file, header->size, kAgeNonceBytes);
  if (!nonce) return fail(nonce.error());
  const age::Bytes key = age::hkdf_sha256(*file_key, *nonce, "payload");
  if (!key) return age::crypto_failed();
  AgeReader out;
  out.fd_ = std::move(in->fd);
  out.file_ = file;
  out.key_ = *key;
  out.offset_ = first;
  out.end_ = in->size;
  out.size_ = in->size - first - chunks * age::kTagBytes;
  if (auto ok = out.read_chunk(); !ok) return fail(ok.error());
  return out;
}

Result<std::string> AgeReader::read(size_t bytes) {
  std::string out;
  out.reserve(std::min<uint64_t>(bytes, size_));
  while (out.size() < bytes) {
    if (taken_ == chunk_.size()) {
      if (offset_ == end_) break;
      if (auto ok = read_chunk(); !ok) return fail(ok.error());
    }
    const std::string_view part = std::string_view(chunk_).substr(taken_, bytes - out.size());
    out += part;
    taken_ += part.size();
  }
  return out;
}

Status AgeReader::read_chunk() {
  const size_t bytes = std::min<uint64_t>(kAgeSealedChunk, end_ - offset_);
  const bool last = offset_ + bytes == end_;
  const auto sealed = read_age_bytes(fd_, file_, offset_, bytes);
  if (!sealed) return fail(sealed.error());
  age::Bytes clear = age::unseal(key_, {chunks_, last}, *sealed);
  if (!clear && last)
    return age::damaged_file(file_.string(), "it is cut off, or its end was changed");
  if (!clear) {
    return age::damaged_file(file_.string(),
                             std::format("its content was changed after byte {}", offset_));
  }
  chunk_ = std::move(*clear);
  taken_ = 0;
  offset_ += bytes;
  ++chunks_;
  return {};
}

Status check_age_recipient(std::string_view text) {
  const auto key = age::parse_recipient(text);
  return key ? Status() : fail(key.error());
}

bool is_age_file(const fs::path& file) {
  const auto in = open_age_input(file);
  return in && age::looks_encrypted(read_age_bytes(in->fd, file, 0, 256).value_or(""));
}

Result<bool> age_needs_passphrase(const fs::path& file) {
  const auto in = open_age_input(file);
  if (!in) return fail(in.error());
  return read_age_header(*in, file).transform(age::has_passphrase);
}

}  // namespace clusterctl::backup
