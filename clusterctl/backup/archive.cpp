#include "backup/archive.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <format>

#include "base/digest.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr const char* kSums = "SHA256SUMS";
constexpr size_t kBlock = 512, kTarPiece = 256 << 10;
// GNU tar marks a size that is too large for octal digits with this byte, and gives it in binary.
constexpr char kBinarySize = '\x80';

// The fields of a ustar header.
struct Field {
  size_t at, size;
};
constexpr Field kName{0, 100}, kMode{100, 8}, kOwner{108, 8}, kGroup{116, 8}, kSize{124, 12},
    kModified{136, 12}, kChecksum{148, 8}, kType{156, 1}, kMagic{257, 6}, kVersion{263, 2};

size_t padding(uint64_t size) {
  return (kBlock - size % kBlock) % kBlock;
}

uint64_t checksum(std::string header) {
  header.replace(kChecksum.at, kChecksum.size, kChecksum.size, ' ');
  uint64_t sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  return sum;
}

std::string make_header(const std::string& name, uint64_t size, int64_t seconds) {
  std::string out(kBlock, '\0');
  const auto text = [&](Field f, std::string_view value) { value.copy(&out[f.at], f.size); };
  const auto octal = [&](Field f, uint64_t n) { text(f, std::format("{:0{}o}", n, f.size - 1)); };
  text(kName, name);
  octal(kMode, 0600);
  octal(kOwner, 0);
  octal(kGroup, 0);
  if (size <= kMaxMemberBytes) {
    octal(kSize, size);
  } else {
    out[kSize.at] = kBinarySize;
    for (size_t i = 0; i < sizeof size; ++i)
      out[kSize.at + kSize.size - 1 - i] = static_cast<char>(size >> (8 * i));
  }
  octal(kModified, seconds);
  text(kType, "0");
  text(kMagic, "ustar");
  text(kVersion, "00");
  octal(kChecksum, checksum(out));
  return out;
}

std::string text_field(const std::string& header, Field field) {
  const std::string bytes = header.substr(field.at, field.size);
  return bytes.substr(0, bytes.find('\0'));
}

std::optional<uint64_t> octal_field(const std::string& header, Field field) {
  uint64_t out = 0;
  const char* begin = header.data() + field.at;
  if (*begin == kBinarySize) {
    for (size_t i = 1; i < field.size; ++i) out = out << 8 | static_cast<unsigned char>(begin[i]);
    return out;
  }
  if (std::from_chars(begin, begin + field.size, out, 8).ec != std::errc()) return std::nullopt;
  return out;
}

std::string sum_line(const std::string& name, const std::string& digest) {
  return std::format("{}  {}\n", digest, name);
}

// Members clash if they have the same name, or if one would be the folder of the other.
bool clashes(const std::string& name, const std::set<std::string>& others) {
  for (size_t slash = 0; (slash = name.find('/', slash + 1)) != std::string::npos;) {
    if (others.contains(name.substr(0, slash))) return true;
  }
  const auto below = others.lower_bound(name + "/");
  return others.contains(name) || (below != others.end() && below->starts_with(name + "/"));
}

Status check_name_length(const std::string& name) {
  if (name.size() <= kName.size) return {};
  return fail(Code::kRefused, "bad_name", std::format("the name {} is too long for a backup", name),
              "rename the file, or move it out of the state directory");
}

}  // namespace

std::unexpected<Error> damaged_archive(const fs::path& file, std::string_view why) {
  return fail(Code::kRefused, "damaged",
              std::format("the backup {} is damaged: {}", file.string(), one_line(why)),
              "copy it again, or use another backup");
}

Result<ArchiveWriter> ArchiveWriter::create(const fs::path& file, Time now, const AgeLock& lock) {
  return create(Fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)), file, now,
                lock);
}

Result<ArchiveWriter> ArchiveWriter::create(Fd fd, const fs::path& file, Time now,
                                            const AgeLock& lock) {
  ArchiveWriter out;
  out.fd_ = std::move(fd);
  if (!out.fd_.valid()) return fail(errno_error("create", file));
  out.file_ = file;
  out.seconds_ = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  if (lock.empty()) return out;
  auto encrypted = AgeWriter::create(out.fd_.get(), file, lock);
  if (!encrypted) return fail(encrypted.error());
  out.encrypted_ = std::move(*encrypted);
  return out;
}

Status ArchiveWriter::write(std::string_view bytes) {
  return encrypted_ ? encrypted_->write(bytes) : write_all(fd_.get(), bytes);
}

Status ArchiveWriter::add(const std::string& name, std::string_view content) {
  if (auto ok = check_name_length(name); !ok) return ok;
  Status done = write(make_header(name, content.size(), seconds_));
  if (done) done = write(content);
  if (done) done = write(std::string(padding(content.size()), '\0'));
  sums_ += sum_line(name, sha256_hex(content));
  return done;
}

Status ArchiveWriter::add_file(const std::string& name, const fs::path& file) {
  if (auto ok = check_name_length(name); !ok) return ok;
  std::error_code ec;
  const uint64_t size = fs::file_size(file, ec);
  if (ec) return fail(errno_error("read", file));
  Sha256Stream digest;
  uint64_t copied = 0;
  const auto copy = [&](std::string_view piece) {
    digest.add(piece);
    copied += piece.size();
    return write(piece);
  };
  Status done = write(make_header(name, size, seconds_));
  if (done) done = read_in_pieces(file, copy);
  if (done && copied != size) return damaged_archive(file_, name + " changed while it was copied");
  if (done) done = write(std::string(padding(size), '\0'));
  sums_ += sum_line(name, digest.finish());
  return done;
}

Status ArchiveWriter::finish() {
  Status done = add(kSums, std::string(sums_));
  if (done) done = write(std::string(2 * kBlock, '\0'));
  if (done && encrypted_) done = encrypted_->finish();
  // A pipe cannot be synced.
  if (done && ::fsync(fd_.get()) != 0 && errno != EINVAL) return fail(errno_error("write", file_));
  return done;
}

Result<ArchiveReader> ArchiveReader::open(const fs::path& file, const AgeKeys& keys) {
  ArchiveReader out;
  out.file_ = file;
  if (is_age_file(file)) {
    auto encrypted = AgeReader::open(file, keys);
    if (!encrypted) return fail(encrypted.error());
    out.left_ = encrypted->size();
    out.encrypted_ = std::move(*encrypted);
    return out;
  }
  std::error_code ec;
  out.left_ = fs::file_size(file, ec);
  if (ec && ec != std::errc::permission_denied) {
    return fail(Code::kNotFound, "no_such_file",
                std::format("cannot read the backup {}: {}", file.string(), ec.message()),
                "name a regular file that clusterctl backup wrote; `clusterctl workload restore` "
                "restores a service");
  }
  out.in_.open(file, std::ios::binary);
  if (!out.in_) return fail(errno_error("open", file));
  return out;
}

Result<std::string> ArchiveReader::read(uint64_t bytes) {
  if (bytes > left_) return damaged_archive(file_, "it is cut off");
  left_ -= bytes;
  if (encrypted_) return encrypted_->read(bytes);
  std::string out(bytes, '\0');
  if (!in_.read(out.data(), std::ssize(out))) return fail(errno_error("read", file_));
  return out;
}

// Only its last chunk proves that an encrypted file is complete.
Status ArchiveReader::check_encrypted_end() {
  while (encrypted_ && left_ > 0) {
    if (const auto rest = read(std::min<uint64_t>(left_, kBlock)); !rest) return fail(rest.error());
  }
  return {};
}

Result<std::optional<Member>> ArchiveReader::next() {
  Member member;
  const auto more = next([&](const std::string& name, std::string_view piece) {
    member.name = name;
    member.content += piece;
    return Status();
  });
  if (!more) return fail(more.error());
  return *more ? std::optional(std::move(member)) : std::nullopt;
}

Result<bool> ArchiveReader::next(
    const std::function<Status(const std::string&, std::string_view)>& take) {
  const auto header = read(kBlock);
  if (!header) return fail(header.error());
  const auto size = octal_field(*header, kSize);
  if (!size || octal_field(*header, kChecksum) != checksum(*header))
    return damaged_archive(file_, "a tar header is missing or wrong");
  const std::string name = text_field(*header, kName);
  if (text_field(*header, kType) != "0")
    return damaged_archive(file_, name + " is not a regular file");
  if (clashes(name, names_))
    return damaged_archive(file_, std::format("\"{}\" clashes with another of its files", name));
  names_.insert(name);
  if (*size > left_) return damaged_archive(file_, "it is cut off");
  Sha256Stream digest;
  uint64_t left = *size;
  for (bool first = true; first || left > 0; first = false) {
    const auto piece = read(std::min<uint64_t>(left, kTarPiece));
    if (!piece) return fail(piece.error());
    left -= piece->size();
    digest.add(*piece);
    if (auto ok = name == kSums ? Status() : take(name, *piece); !ok) return fail(ok.error());
  }
  if (auto rest = read(padding(*size)); !rest) return fail(rest.error());
  if (name != kSums) {
    sums_ += sum_line(name, digest.finish());
    return true;
  }
  if (digest.finish() != sha256_hex(sums_))
    return damaged_archive(file_, "its files do not match their checksums");
  if (auto ok = check_encrypted_end(); !ok) return fail(ok.error());
  return false;
}

Status read_in_pieces(const fs::path& file, const std::function<Status(std::string_view)>& take) {
  const Fd in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in.valid()) return fail(errno_error("open", file));
  std::string buffer(kTarPiece, '\0');
  for (;;) {
    const ssize_t got = ::read(in.get(), buffer.data(), buffer.size());
    if (got == 0) return {};
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail(errno_error("read", file));
    if (auto ok = take({buffer.data(), static_cast<size_t>(got)}); !ok) return ok;
  }
}

}  // namespace clusterctl::backup
