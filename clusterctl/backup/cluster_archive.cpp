#include "backup/cluster_archive.h"

#include <fcntl.h>

#include <algorithm>

#include "backup/archive.h"
#include "base/controls.h"
#include "base/digest.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr size_t kMaxClusterManifestBytes = 1 << 20;

bool stays_in_folder(const std::string& name) {
  return !has_control_character(name) &&
         std::ranges::none_of(split(name, '/'), [](const auto& part) {
           return part.empty() || part == "." || part == "..";
         });
}

Result<Json> read_first_member(ArchiveReader& in, const fs::path& archive) {
  const auto foreign = [&] {
    return damaged_archive(archive, "it does not begin with a manifest");
  };
  std::string text;
  const auto more = in.next([&](const std::string& name, std::string_view piece) -> Status {
    if (name != kClusterManifest || text.size() > kMaxClusterManifestBytes) return foreign();
    text += piece;
    return {};
  });
  if (!more) return fail(more.error());
  auto manifest = parse_json_object(text, kClusterManifest);
  if (!manifest) return foreign();
  return manifest;
}

Result<Fd> create_member(const fs::path& file) {
  if (auto ok = make_dirs(file.parent_path(), 0700); !ok) return fail(ok.error());
  Fd fd(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!fd.valid()) return fail(errno_error("create", file));
  return fd;
}

}  // namespace

Status pack_cluster_archive(const fs::path& archive, const Json& manifest, const fs::path& folder,
                            const std::vector<std::string>& members, Time now,
                            const AgeLock& lock) {
  auto out = ArchiveWriter::create(archive, now, lock);
  if (!out) return fail(out.error());
  Status done = out->add(kClusterManifest, dump_json(manifest, 2) + "\n");
  for (const std::string& name : members) {
    if (done) done = out->add_file(name, folder / name);
  }
  return done ? out->finish() : done;
}

Result<Json> read_cluster_manifest(const fs::path& archive, const AgeKeys& keys) {
  auto in = ArchiveReader::open(archive, keys);
  if (!in) return fail(in.error());
  return read_first_member(*in, archive);
}

Result<Json> unpack_cluster_archive(const fs::path& archive, const AgeKeys& keys,
                                    const fs::path& folder) {
  auto in = ArchiveReader::open(archive, keys);
  if (!in) return fail(in.error());
  auto manifest = read_first_member(*in, archive);
  if (!manifest) return manifest;
  if (!folder.empty()) {
    if (auto ok = create_file(folder / kClusterManifest, dump_json(*manifest, 2), 0600); !ok)
      return fail(ok.error());
  }
  for (;;) {
    Fd out;
    const auto more = in->next([&](const std::string& name, std::string_view piece) -> Status {
      if (!stays_in_folder(name)) return damaged_archive(archive, name + " is not a plain name");
      if (folder.empty()) return {};
      if (out.valid()) return write_all(out.get(), piece);
      auto made = create_member(folder / name);
      if (!made) return fail(made.error());
      out = std::move(*made);
      return write_all(out.get(), piece);
    });
    if (!more) return fail(more.error());
    if (!*more) return manifest;
  }
}

Result<std::string> sha256_of_file(const fs::path& file) {
  Sha256Stream digest;
  const auto done = read_in_pieces(file, [&](std::string_view piece) {
    digest.add(piece);
    return Status();
  });
  if (!done) return fail(done.error());
  return digest.finish();
}

}  // namespace clusterctl::backup
