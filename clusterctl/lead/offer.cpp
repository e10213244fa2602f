#include "lead/offer.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <format>

#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::lead {
namespace {

constexpr std::array<std::string_view, 2> kRunLogs{"output.log", "events.jsonl"};
constexpr size_t kMaxNamedFiles = 1000, kMaxLacking = 10;

bool add_file(Offer& offer, const Folders& folders, std::string name) {
  struct stat info{};
  if (::stat(place_of(folders, name).c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return false;
  offer.files.push_back({std::move(name), static_cast<uint64_t>(info.st_size),
                         int64_t{info.st_mtim.tv_sec} * 1'000'000'000 + info.st_mtim.tv_nsec});
  return true;
}

// Returns -1 for a folder, and nothing if there is no such file.
std::optional<int64_t> size_at(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return std::nullopt;
  return S_ISREG(info.st_mode) ? info.st_size : -1;
}

std::vector<std::string> with_any_version(const std::string& path) {
  constexpr std::string_view kVersion = "{version}";
  if (!path.contains(kVersion)) return {path};
  std::string pattern = path;
  for (size_t at = 0; (at = pattern.find(kVersion)) != std::string::npos;)
    pattern.replace(at, kVersion.size(), "*");
  glob_t found{};
  std::vector<std::string> out;
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
    out.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return out;
}

Json list_in(const Json& json, const char* key) {
  return json.is_object() && json.value(key, Json()).is_array() ? json[key] : Json::array();
}

}  // namespace

Json to_json(const Offer& offer) {
  Json files = Json::array(), named = Json::array();
  for (const OfferedFile& f : offer.files)
    files.push_back({{"name", f.name}, {"bytes", f.bytes}, {"modified", f.modified}});
  for (const NamedFile& f : offer.named)
    named.push_back({{"shown", f.shown}, {"path", f.path}, {"bytes", f.bytes}});
  return {{"files", std::move(files)}, {"named", std::move(named)}};
}

Offer offer_from(const Json& json) {
  Offer out;
  for (const Json& f : list_in(json, "files")) {
    out.files.push_back({get_string(f, "name").value_or(""),
                         static_cast<uint64_t>(get_int(f, "bytes").value_or(0)),
                         get_int(f, "modified").value_or(0)});
  }
  for (const Json& f : list_in(json, "named")) {
    out.named.push_back({get_string(f, "shown").value_or(""), get_string(f, "path").value_or(""),
                         get_int(f, "bytes").value_or(-1)});
  }
  return out;
}

fs::path place_of(const Folders& folders, const std::string& name) {
  const auto parts = split(name, '/');
  if (parts.size() < 2 || !is_version(parts[1]) || parts[1].starts_with('.')) return {};
  if (parts.size() == 2 && parts[0] == "backups") return folders.backups / parts[1];
  if (parts.size() == 3 && parts[0] == "runs" && std::ranges::count(kRunLogs, parts[2]) > 0)
    return folders.runs / parts[1] / parts[2];
  return {};
}

void offer_run(Offer& offer, const Folders& folders, const std::string& run_id) {
  for (const std::string_view log : kRunLogs)
    add_file(offer, folders, std::format("runs/{}/{}", run_id, log));
}

void offer_backup(Offer& offer, const Folders& folders, const std::string& file) {
  if (!add_file(offer, folders, "backups/" + file)) offer.files.push_back({"backups/" + file});
}

void offer_named(Offer& offer, const std::string& variable, const std::string& path, bool secret) {
  if (!path.starts_with('/')) return;  // It is a URL, or a file among the playbooks.
  for (const std::string& file : with_any_version(path)) {
    const auto bytes = size_at(file);
    if (!bytes || offer.named.size() >= kMaxNamedFiles ||
        std::ranges::count(offer.named, file, &NamedFile::path) > 0)
      continue;
    offer.named.push_back(
        {secret ? "the file of " + variable : std::format("{} ({})", one_line(file), variable),
         file, *bytes});
  }
}

Result<std::string> read_piece(const Folders& folders, const std::string& name, int64_t offset) {
  const fs::path path = place_of(folders, name);
  const Fd file(path.empty() ? -1 : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat info{};
  if (!file.valid() || ::fstat(file.get(), &info) != 0)
    return fail(Code::kNotFound, "no_such_copy", "the leader has no such log or backup");
  const auto rest = static_cast<size_t>(std::max<int64_t>(info.st_size - offset, 0));
  std::string out(std::min(rest, kPieceBytes), '\0');
  const ssize_t got = ::pread(file.get(), out.data(), out.size(), offset);
  if (got < 0) return fail(errno_error("read", path));
  out.resize(static_cast<size_t>(got));
  return out;
}

std::vector<std::string> lacking(const std::vector<NamedFile>& named) {
  std::vector<std::string> out;
  for (const NamedFile& file : named) {
    if (size_at(file.path) != file.bytes && out.size() < kMaxLacking) out.push_back(file.shown);
  }
  return out;
}

}  // namespace clusterctl::lead
