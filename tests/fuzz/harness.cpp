#include "harness.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <format>
#include <functional>
#include <print>
#include <random>

#include "base/json.h"
#include "base/strings.h"

namespace clusterctl::fuzz {
namespace {

// Parsers see this path. Random letters in it would take other branches each time; digits do not.
struct OwnFolder {
  OwnFolder() : path(fs::temp_directory_path() / std::format("clusterctl-fuzz-{:07}", ::getpid())) {
    require(::mkdir(path.c_str(), 0700) == 0, "the folder can be made", path.string());
  }
  ~OwnFolder() { fs::remove_all(path); }
  fs::path path;
};

// Returns the end of the word, quoted text or bracket that begins at `from`.
size_t end_of_value(std::string_view text, size_t from) {
  if (text[from] == '"') return std::min(text.find('"', from + 1), text.size() - 1) + 1;
  if (text[from] != '[' && text[from] != '{')
    return std::min(text.find_first_of(" \t\r\n\",;]}", from + 1), text.size());
  int depth = 0;
  do {
    depth += (text[from] == '[' || text[from] == '{') - (text[from] == ']' || text[from] == '}');
  } while (++from < text.size() && depth > 0);
  return from;
}

// Replaces a value with one of another type or size. Changes of single bytes seldom do that and
// leave the syntax intact.
std::string with_odd_value(std::string text, std::minstd_rand& random) {
  static const std::vector<std::string> kOdd = split(
      R"(null true [] {} [null] [[1]] {"a":{}} "" "-a" "a\nb" "\u001b" "\u0000" "{{a}}" 0 -1 0.5 )"
      R"(1e300 2147483648 9223372036854775807 -9223372036854775808 18446744073709551615 )"
      R"("9999-12-31T23:59:59-01:00" ")" +
          std::string(300, 'a') + '"',
      ' ');
  const size_t mark = text.find_first_of(":,;=[", random() % (text.size() + 1));
  const size_t from = mark == text.npos ? mark : text.find_first_not_of(' ', mark + 1);
  if (from == text.npos) return text;
  return text.replace(from, end_of_value(text, from) - from, kOdd[random() % kOdd.size()]);
}

}  // namespace

void require(bool holds, std::string_view property, std::string_view detail,
             std::source_location place) {
  if (holds) return;
  std::print(stderr, "BROKEN PROPERTY: {}:{}: {}: {}\n",
             fs::path(place.file_name()).filename().string(), place.line(), property,
             dump_json(Json(detail)));
  std::abort();
}

void require_line(std::string_view text, std::source_location place) {
  require(valid_utf8(text) && one_line(text) == text, "the text is one line of UTF-8", text, place);
}

void require_clear(const Error& error, std::source_location place) {
  require(!error.reason.empty() && !error.message.empty(), "a refusal says why", "", place);
  require(error.code != Code::kInternal, "bad input is no internal error", error.message, place);
  require_line(error.message, place);
  require_line(error.hint, place);
  for (const Problem& problem : error.problems) {
    require_line(problem.message, place);
    require_line(problem.hint, place);
  }
}

std::vector<std::string_view> pieces_of(std::string_view input, size_t longest) {
  std::minstd_rand sizes(std::hash<std::string_view>()(input));
  std::vector<std::string_view> out;
  while (!input.empty()) {
    out.push_back(input.substr(0, 1 + sizes() % longest));
    input.remove_prefix(out.back().size());
  }
  return out;
}

std::vector<File> files_of(std::string_view input) {
  constexpr std::string_view kMark = "\n--- ";
  constexpr size_t kMostFiles = 12;
  std::vector<File> out;
  for (std::string name;;) {
    const size_t mark = input.find(kMark);
    const size_t end = mark == input.npos ? mark : input.find('\n', mark + 1);
    if (end == input.npos || out.size() == kMostFiles) {
      out.push_back({name, input});
      return out;
    }
    out.push_back({name, input.substr(0, mark + 1)});
    name = input.substr(mark + kMark.size(), end - mark - kMark.size());
    input.remove_prefix(end + 1);
  }
}

const fs::path& empty_folder() {
  static const OwnFolder folder;
  for (const auto& entry : fs::directory_iterator(folder.path)) fs::remove_all(entry.path());
  return folder.path;
}

void write_file(const fs::path& file, std::string_view content) {
  fs::create_directories(file.parent_path());
  const Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  require(out.valid() && write_all(out.get(), content), "the file can be written", file.string());
}

}  // namespace clusterctl::fuzz

// No input shall read the caller's variables, or find a program to start.
extern "C" int LLVMFuzzerInitialize(int*, char***) {
  const auto& folder = clusterctl::fuzz::empty_folder();
  ::clearenv();
  ::setenv("TMPDIR", folder.c_str(), 1);
  ::setenv("PATH", "/nonexistent", 1);
  ::setenv("ADDRESS", "192.0.2.9", 1);
  return 0;
}

extern "C" size_t LLVMFuzzerMutate(uint8_t* data, size_t size, size_t most);

extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size, size_t most, unsigned seed) {
  std::minstd_rand random(seed);
  if (random() % 4 != 0) return LLVMFuzzerMutate(data, size, most);
  const std::string text = clusterctl::fuzz::with_odd_value({data, data + size}, random);
  if (text.empty() || text.size() > most) return LLVMFuzzerMutate(data, size, most);
  return static_cast<size_t>(std::ranges::copy(text, data).out - data);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  clusterctl::fuzz::fuzz_one({reinterpret_cast<const char*>(data), size});
  return 0;
}
