// These helpers are shared by all fuzz targets, each of which defines fuzz_one().
// Only the target for HTTP has more than one thread.
#pragma once

#include <source_location>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/files.h"

namespace clusterctl::fuzz {

inline constexpr Time kNow{std::chrono::seconds(1'800'000'000)};

// Gives one input to the target's parsers. The same input must always do the same.
void fuzz_one(std::string_view input);

// Ends the program unless the property holds, so that libFuzzer keeps the input.
void require(bool holds, std::string_view property, std::string_view detail = "",
             std::source_location place = std::source_location::current());

// Requires valid UTF-8 without line breaks and control characters.
void require_line(std::string_view text,
                  std::source_location place = std::source_location::current());

// Requires a refusal that has a reason, blames the input and can be shown on one line.
void require_clear(const Error& error,
                   std::source_location place = std::source_location::current());

// Returns whether the parser has accepted its input, and checks its refusal otherwise.
template <typename T>
bool accepted(const Result<T>& result,
              std::source_location place = std::source_location::current()) {
  if (!result) require_clear(result.error(), place);
  return result.has_value();
}

// Cuts the input into pieces of 1 to `longest` bytes, as reads from a socket would.
std::vector<std::string_view> pieces_of(std::string_view input, size_t longest);

// An input stands for several files if it has lines "--- NAME". The text before the first of them
// is a file with an empty name.
struct File {
  std::string name;
  std::string_view content;
};
std::vector<File> files_of(std::string_view input);

// Empties the program's own folder below $TMPDIR, and returns it.
const fs::path& empty_folder();
void write_file(const fs::path& file, std::string_view content);

}  // namespace clusterctl::fuzz
