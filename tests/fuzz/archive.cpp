// The input is a backup. One that begins with a line break lists the members of an archive, which
// is then written with the right digests, so that the fuzzer gets past them. Any other input is the
// file itself: a tar archive or an encrypted one. It is also read as the listing of an S3 bucket.
#include "backup/archive.h"

#include <format>

#include "backup/age_header.h"
#include "backup/backup.h"
#include "backup/cluster_archive.h"
#include "backup/contents.h"
#include "backup/s3_destination.h"
#include "fleet/backup/backups.h"
#include "harness.h"
#include "inventory/inventory.h"
#include "store/store.h"

namespace clusterctl::fuzz {
namespace {

// The corpus is encrypted to this key. No passphrase is given, since trying one takes a second.
const backup::AgeKeys kKeys{
    "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"};

std::string empty_store() {
  const fs::path file = empty_folder() / "store";
  require(store::open_sqlite_store(file).has_value(), "a store can be made");
  return read_file(file).value();
}

// Gives each block that calls itself a tar header the right checksum.
std::string with_checksums(std::string tar) {
  constexpr size_t kBlock = 512, kChecksum = 148, kMagic = 257;
  for (size_t at = 0; at + kBlock <= tar.size(); at += kBlock) {
    if (tar.compare(at + kMagic, 5, "ustar") != 0) continue;
    tar.replace(at + kChecksum, 8, 8, ' ');
    unsigned sum = 0;
    for (size_t i = 0; i < kBlock; ++i) sum += static_cast<unsigned char>(tar[at + i]);
    tar.replace(at + kChecksum, 7, std::format("{:07o}", sum));
  }
  return tar;
}

// The member "store" stands for a valid, empty store.
void pack(const fs::path& archive, std::string_view input, const std::string& store) {
  auto out = backup::ArchiveWriter::create(archive, kNow).value();
  for (const auto& [name, content] : files_of(input)) {
    if (name == "store") {
      accepted(out.add("state/clusterctl.db", store));
    } else if (!name.empty()) {
      static_cast<void>(out.add(name, content));  // A name that is too long is left out.
    }
  }
  require(out.finish().has_value(), "an archive can be written");
}

void read_header(std::string_view input) {
  const auto header = backup::age::parse_header(input, "input");
  if (!accepted(header)) return;
  require(backup::age::header_text(header->stanzas, header->mac) == input.substr(0, header->size),
          "a header has only one spelling");
}

void read_listing(std::string_view input) {
  backup::Listing listing;
  accepted(backup::read_s3_listing(input, "a/", listing));
  for (const auto& [name, bytes] : listing.files)
    require(backup::is_plain_file_name(name), "a listed name is plain", name);
}

void unpack_cluster(const fs::path& archive, const fs::path& folder) {
  fs::create_directories(folder);
  const auto manifest = backup::unpack_cluster_archive(archive, kKeys, folder);
  if (!accepted(manifest)) return;
  const auto saved = fleet::backup_from_manifest(*manifest);
  if (!accepted(saved)) return;
  const Json written = fleet::backup_manifest(*saved);
  const auto again = fleet::backup_from_manifest(written);
  require(again && fleet::backup_manifest(*again) == written, "a manifest is read as it is written",
          dump_json(written));
}

void restore_controller(const fs::path& archive, const fs::path& folder) {
  const auto restored = backup::restore(
      {archive, folder / "etc/clusterctl.yml", folder / "state", true, inventory::to_yaml, kKeys});
  if (accepted(restored)) return require_line(restored->created);
  require(!fs::exists(folder / "state") && !fs::exists(folder / "etc"),
          "a refused restore leaves nothing");
}

void require_only(const fs::path& folder, const std::set<std::string>& names) {
  for (const auto& entry : fs::directory_iterator(folder)) {
    require(names.contains(entry.path().filename()), "no path leaves its folder",
            entry.path().string());
  }
}

}  // namespace

void fuzz_one(std::string_view input) {
  static const std::string store = empty_store();
  const fs::path& top = empty_folder();
  const fs::path archive = top / "archive", below = top / "below";
  if (input.starts_with('\n')) {
    pack(archive, input, store);
  } else {
    read_header(input);
    read_listing(input);
    write_file(archive, with_checksums(std::string(input)));
  }
  unpack_cluster(archive, below / "cluster");
  restore_controller(archive, below);
  require_only(below, {"cluster", "etc", "state"});
  require_only(top, {"archive", "below"});
}

}  // namespace clusterctl::fuzz
