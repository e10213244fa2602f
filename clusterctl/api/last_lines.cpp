#include "api/last_lines.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

namespace clusterctl::api {
namespace {

constexpr uint64_t kLineBlock = 64 << 10;

std::string read_block(const Fd& fd, uint64_t from, uint64_t to) {
  std::string out(to - from, '\0');
  const ssize_t n = ::pread(fd.get(), out.data(), out.size(), static_cast<off_t>(from));
  out.resize(n < 0 ? 0 : static_cast<size_t>(n));
  return out;
}

}  // namespace

LastLines find_last_lines(const fs::path& file, uint64_t wanted, bool finished) {
  const Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid()) return {};
  const auto size = static_cast<uint64_t>(std::max<off_t>(0, ::lseek(fd.get(), 0, SEEK_END)));
  uint64_t count = 0;
  for (uint64_t to = size; to > 0;) {
    const uint64_t from = to - std::min(to, kLineBlock);
    const std::string block = read_block(fd, from, to);
    for (size_t i = block.size(); i > 0; --i) {
      const bool ends_line = block[i - 1] == '\n' || (finished && from + i == size);
      if (!ends_line) continue;
      if (count == wanted) return {from + i, count};
      ++count;
    }
    to = from;
  }
  return {0, count};
}

uint64_t count_lines_before(const fs::path& file, uint64_t offset) {
  const Fd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  uint64_t count = 0;
  char previous = '\n';
  for (uint64_t from = 0; fd.valid() && from < offset; from += kLineBlock) {
    for (const char c : read_block(fd, from, std::min(offset, from + kLineBlock))) {
      count += previous == '\n' && c != '\n';
      previous = c;
    }
  }
  return count;
}

}  // namespace clusterctl::api
