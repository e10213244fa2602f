// A destination is a folder or an S3 bucket that holds copies of backups.
// Its calls give up on a destination that hangs. One thread at a time may use an object.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/files.h"

namespace clusterctl::backup {

struct DestinationSettings {
  std::string url;  // an absolute path, or http[s]://HOST[:PORT]/BUCKET[/PREFIX]
  std::string region = {}, access_key = {}, secret_key = {};
  std::string ca = {};  // the PEM text of a private authority
  // Nothing is written to a folder that is on the file system of one of these paths.
  std::vector<fs::path> own_disks = {};
  std::chrono::milliseconds patience = std::chrono::seconds(60);  // for a call without progress
  std::stop_token stop = {};
};

// It has only the entries whose names pass is_plain_file_name().
struct Listing {
  std::map<std::string, uint64_t> files;  // with their sizes
  std::set<std::string> folders;
};

// Describes a file that was read from a destination.
struct FileContent {
  std::string sha256;
  std::string head;  // the first kHeadBytes
};
inline constexpr size_t kHeadBytes = 32 << 10;

// A name is "FILE" or "FOLDER/FILE". Every failure has the reason "destination_failed".
class Destination {
 public:
  virtual ~Destination() = default;
  // Only this call creates a folder, so that put() cannot fill the place of a missing mount.
  virtual Status make_folder(const std::string& folder) = 0;
  // `folder` is empty for the top.
  virtual Result<Listing> list(const std::string& folder) = 0;
  // The file appears whole or not at all. If the process is killed, a file may stay whose name is
  // `name`, kPartialMark and some letters.
  virtual Status put(const std::string& name, const fs::path& file, const std::string& sha256) = 0;
  // Writes the new file `file`. The caller removes it after a failure.
  virtual Status get(const std::string& name, const fs::path& file) = 0;
  // Reads the whole file, and needs no room on a disk.
  virtual Result<FileContent> read(const std::string& name) = 0;
  // It succeeds if there is no such file.
  virtual Status remove(const std::string& name) = 0;
};

inline constexpr std::string_view kPartialMark = ".partial-";
inline constexpr std::string_view kClusterEnding = ".tar.age";
inline constexpr std::string_view kControllerEnding = ".controller.tar.age";

inline std::string controller_file_of(const std::string& id) {
  return id + std::string(kControllerEnding);
}
inline std::string cluster_file_of(const std::string& id) {
  return id + std::string(kClusterEnding);
}

// Returns true if the text has a scheme, and so is not the path of a folder.
bool is_destination_url(std::string_view text);
// Such a name needs no escape in a path, a URL or XML.
bool is_plain_file_name(std::string_view name);

// Checks the settings and contacts nobody. It fails with kInvalid "bad_destination", and never
// repeats a text that could be a secret.
Result<std::unique_ptr<Destination>> open_destination(DestinationSettings settings);

std::unexpected<Error> destination_failed(std::string message, std::string hint);

}  // namespace clusterctl::backup
