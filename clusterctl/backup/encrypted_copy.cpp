#include "backup/encrypted_copy.h"

#include <fcntl.h>
#include <unistd.h>

#include "backup/archive.h"
#include "base/digest.h"

namespace clusterctl::backup {
namespace {

Status read_content(const fs::path& file, const AgeKeys& keys,
                    const std::function<Status(std::string_view)>& take) {
  if (!is_age_file(file)) return read_in_pieces(file, take);
  auto in = AgeReader::open(file, keys);
  if (!in) return fail(in.error());
  for (;;) {
    const auto piece = in->read(size_t{1} << 20);
    if (!piece) return fail(piece.error());
    if (piece->empty()) return {};
    if (auto ok = take(*piece); !ok) return ok;
  }
}

}  // namespace

Result<FileDigest> digest_of_content(const fs::path& file, const AgeKeys& keys) {
  Sha256Stream digest;
  uint64_t bytes = 0;
  const Status done = read_content(file, keys, [&](std::string_view piece) {
    digest.add(piece);
    bytes += piece.size();
    return Status();
  });
  if (!done) return fail(done.error());
  return FileDigest{bytes, digest.finish()};
}

Status write_encrypted_copy(const fs::path& file, const AgeKeys& keys, const fs::path& to,
                            const AgeLock& lock) {
  const Fd fd(::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!fd.valid()) return fail(errno_error("create", to));
  auto out = AgeWriter::create(fd.get(), to, lock);
  if (!out) return fail(out.error());
  Status done = read_content(file, keys, [&](std::string_view piece) { return out->write(piece); });
  if (done) done = out->finish();
  if (done && ::fsync(fd.get()) != 0) return fail(errno_error("write", to));
  return done;
}

}  // namespace clusterctl::backup
