#include "backup/archive.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <charconv>

#include "base/digest.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr const char* kSums = "SHA256SUMS";
constexpr size_t kBlock = 512;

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
  const auto octal = [&](Field f, uint64_t n) { text(f, fmt::format("{:0{}o}", n, f.size - 1)); };
  text(kName, name);
  octal(kMode, 0600);
  octal(kOwner, 0);
  octal(kGroup, 0);
  octal(kSize, size);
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
  if (std::from_chars(begin, begin + field.size, out, 8).ec != std::errc()) return std::nullopt;
  return out;
}

std::string sum_line(const std::string& name, std::string_view content) {
  return fmt::format("{}  {}\n", sha256_hex(content), name);
}

}  // namespace

tl::unexpected<Error> damaged_archive(const fs::path& file, std::string_view why) {
  return fail(Code::kRefused, "damaged",
              fmt::format("the backup {} is damaged: {}", file.string(), one_line(why)),
              "copy it again, or use another backup");
}

Result<ArchiveWriter> ArchiveWriter::create(const fs::path& file, Time now) {
  ArchiveWriter out;
  out.fd_.reset(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out.fd_.valid()) return fail(errno_error("create", file));
  out.file_ = file;
  out.seconds_ = std::chrono::duration_cast<std::chrono::seconds>(now.time_since_epoch()).count();
  return out;
}

Status ArchiveWriter::add(const std::string& name, std::string_view content) {
  if (name.size() > kName.size) {
    return fail(Code::kRefused, "bad_name",
                fmt::format("the name {} is too long for a backup", name),
                "rename the file, or move it out of the state directory");
  }
  Status done = write_all(fd_.get(), make_header(name, content.size(), seconds_));
  if (done) done = write_all(fd_.get(), content);
  if (done) done = write_all(fd_.get(), std::string(padding(content.size()), '\0'));
  sums_ += sum_line(name, content);
  return done;
}

Status ArchiveWriter::finish() {
  Status done = add(kSums, std::string(sums_));
  if (done) done = write_all(fd_.get(), std::string(2 * kBlock, '\0'));
  if (done && ::fsync(fd_.get()) != 0) return fail(errno_error("write", file_));
  return done;
}

Result<ArchiveReader> ArchiveReader::open(const fs::path& file) {
  ArchiveReader out;
  std::error_code ec;
  out.file_ = file;
  out.left_ = fs::file_size(file, ec);
  if (ec && ec != std::errc::permission_denied) {
    return fail(Code::kNotFound, "no_such_file",
                fmt::format("cannot read the backup {}: {}", file.string(), ec.message()),
                "name a regular file that clusterctl backup wrote");
  }
  out.in_.open(file, std::ios::binary);
  if (!out.in_) return fail(errno_error("open", file));
  return out;
}

Result<std::string> ArchiveReader::read(uint64_t bytes) {
  if (bytes > left_) return damaged_archive(file_, "it is cut off");
  left_ -= bytes;
  std::string out(bytes, '\0');
  if (!in_.read(out.data(), std::ssize(out))) return fail(errno_error("read", file_));
  return out;
}

Result<std::optional<Member>> ArchiveReader::next() {
  const auto header = read(kBlock);
  if (!header) return fail(header.error());
  const auto size = octal_field(*header, kSize);
  if (!size || octal_field(*header, kChecksum) != checksum(*header))
    return damaged_archive(file_, "a tar header is missing or wrong");
  std::string name = text_field(*header, kName);
  if (text_field(*header, kType) != "0")
    return damaged_archive(file_, name + " is not a regular file");
  auto content = read(*size + padding(*size));
  if (!content) return fail(content.error());
  content->resize(*size);
  if (name != kSums) {
    sums_ += sum_line(name, *content);
    return Member{std::move(name), std::move(*content)};
  }
  if (*content != sums_) return damaged_archive(file_, "its files do not match their checksums");
  return std::optional<Member>();
}

}  // namespace clusterctl::backup
