#include "cli/machine/program.h"

#include <unistd.h>

#include <cstdlib>
#include <format>

#include "base/process.h"
#include "base/strings.h"

namespace clusterctl::cli {
namespace {

// After `su`, PATH may lack the sbin directories.
std::string search_path() {
  const char* path = std::getenv("PATH");
  return (path ? path + std::string(":") : "") + "/usr/sbin:/usr/bin:/sbin:/bin";
}

}  // namespace

bool has_program(const std::string& name) {
  for (const std::string& folder : split(search_path(), ':', true)) {
    if (::access((fs::path(folder) / name).c_str(), X_OK) == 0) return true;
  }
  return false;
}

Result<std::string> run_program(std::vector<std::string> argv, std::string_view hint,
                                std::chrono::seconds limit) {
  const std::string name = argv[0];
  const auto answer = run_process(
      {std::move(argv), {{"PATH", search_path()}, {"LANG", "C.UTF-8"}}, "/", false, -1, {}}, limit);
  if (!answer)
    return fail(Code::kConflict, "no_program",
                std::format("{} cannot be run: {}", name, answer.error().message),
                std::string(hint));
  if (answer->status.ok()) return answer->text;
  return fail(Code::kConflict, "program_failed",
              std::format("{} failed: {}", name, one_line(trim(answer->text))), std::string(hint));
}

}  // namespace clusterctl::cli
