#include "backup/new_paths.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace clusterctl::backup {

NewPaths::~NewPaths() {
  std::error_code ignored;
  if (!scratch_.empty()) fs::remove_all(scratch_, ignored);
  for (auto it = trees_.rbegin(); it != trees_.rend(); ++it) fs::remove_all(*it, ignored);
  for (auto it = folders_.rbegin(); it != folders_.rend(); ++it) ::rmdir(it->c_str());
}

Status NewPaths::folder(const fs::path& path, mode_t mode) {
  std::error_code ec;
  if (fs::is_directory(path, ec)) return {};
  if (auto ok = folder(path.parent_path(), 0755); !ok) return ok;
  if (auto ok = make_dirs(path, mode); !ok) return ok;
  folders_.push_back(path);
  return sync_dir(path.parent_path());
}

Result<fs::path> NewPaths::scratch(const fs::path& parent) {
  std::string name = (parent / ".clusterctl-partial.XXXXXX").string();
  if (!::mkdtemp(name.data())) return fail(errno_error("write in", parent));
  scratch_ = name;
  return scratch_;
}

Status NewPaths::file(const fs::path& path, std::string_view content, mode_t mode) {
  if (auto ok = create_file(path, content, mode); !ok) return ok;
  trees_.push_back(path);
  return sync_dir(path.parent_path());
}

Status NewPaths::move(const fs::path& from, const fs::path& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return fail(errno_error("write", to));
  trees_.push_back(to);
  return sync_dir(to.parent_path());
}

void NewPaths::keep() {
  trees_.clear();
  folders_.clear();
}

}  // namespace clusterctl::backup
