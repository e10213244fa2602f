#include "cli/browser.h"

#include <unistd.h>

#include <format>

#include "base/files.h"
#include "base/ids.h"
#include "base/process.h"
#include "base/strings.h"

namespace clusterctl::cli {
namespace {

constexpr unsigned kRedirectSeconds = 30;

// Nothing tells when the browser has read the file, and the user should not have to wait for it.
void remove_later(const fs::path& file) {
  const pid_t child = ::fork();
  if (child < 0) return;
  if (child > 0) {
    (void)wait_process(child);  // until the terminal's end can no longer stop the removal
    return;
  }
  ::setsid();
  ::closefrom(0);
  if (::fork() == 0) {
    ::sleep(kRedirectSeconds);  // NOLINT(concurrency-mt-unsafe): this process has one thread
    ::unlink(file.c_str());
  }
  ::_exit(0);
}

// The file takes the place of %s, or else comes last.
std::vector<std::string> browser_arguments(const std::string& command, const std::string& file) {
  std::vector<std::string> words = split(command, ' ', true);
  for (std::string& word : words) {
    if (const size_t at = word.find("%s"); at != std::string::npos) {
      word.replace(at, 2, file);
      return words;
    }
  }
  words.push_back(file);
  return words;
}

}  // namespace

Browser::Browser(std::map<std::string, std::string> env)
    : env_(std::move(env)), commands_(split(trim(variable("BROWSER")), ':', true)) {
  const bool display = !variable("DISPLAY").empty() || !variable("WAYLAND_DISPLAY").empty();
  if (commands_.empty() && display) commands_.emplace_back("xdg-open");
}

std::string Browser::variable(const std::string& name) const {
  const auto it = env_.find(name);
  return it == env_.end() ? "" : it->second;
}

Status Browser::start(const std::string& file) const {
  Status last;
  for (const std::string& command : commands_) {
    ProcessSpec spec;
    spec.argv = browser_arguments(command, file);
    spec.env = env_;
    spec.new_session = true;
    const auto pid = spawn(spec);
    if (pid) return {};
    last = fail(pid.error());
  }
  return last;
}

Status Browser::open(const std::string& link) const {
  const fs::path folder = variable("TMPDIR").starts_with('/') ? variable("TMPDIR") : "/tmp";
  const fs::path file = folder / std::format("clusterctl-ui-{}.html", random_hex(8));
  const std::string page = std::format(
      "<!doctype html>\n<meta http-equiv=\"refresh\" content=\"0;url={0}\">\n"
      "<title>clusterctl</title>\n<a href=\"{0}\">Open clusterctl</a>\n",
      link);
  if (auto made = create_file(file, page, 0600); !made) return made;
  Status started = start(file.string());
  if (started) {
    remove_later(file);
  } else {
    ::unlink(file.c_str());
  }
  return started;
}

}  // namespace clusterctl::cli
