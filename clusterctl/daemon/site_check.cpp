#include "daemon/site_check.h"

#include <unistd.h>

#include <format>
#include <map>
#include <memory>

#include "backup/places.h"
#include "base/annotations.h"
#include "base/json.h"
#include "base/process.h"
#include "base/strings.h"
#include "daemon/own_report.h"
#include "run/runs.h"

namespace clusterctl::daemon {
namespace {

Result<Output> load_site_file(const DaemonConfig& config, const fs::path& site,
                              std::string_view stage) {
  constexpr std::chrono::seconds kLoadLimit{15};
  auto env = run::base_environment(config.ansible_env);
  env["ANSIBLE_NOCOLOR"] = "1";
  env["ANSIBLE_CONFIG"] = config.ansible_config.string();
  // A service may not write below its home.
  env["ANSIBLE_LOCAL_TEMP"] = fs::temp_directory_path().string();
  if (::access((fs::path(env["HOME"]) / ".ansible").c_str(), F_OK) != 0)
    env.insert({"ANSIBLE_HOME", env["ANSIBLE_LOCAL_TEMP"]});
  const Json vars{{"clusterctl_site_dir", site.string()},
                  {"clusterctl_site_step", std::string(stage)}};
  std::vector<std::string> argv{config.ansible_playbook, "--syntax-check", "-i", "/dev/null", "-e"};
  argv.push_back(dump_json(vars));
  argv.push_back((config.playbooks / "load_site_steps.yml").string());
  return run_process({std::move(argv), std::move(env), "/", false, -1, {}}, kLoadLimit);
}

// Warnings may precede the error, and an excerpt of the file follows it, which may hold a secret.
std::string load_error_in(const std::string& output) {
  constexpr size_t kLongestReason = 500;
  std::vector<std::string> said;
  for (const std::string& line : split(output, '\n', true)) {
    const bool begins = line.starts_with("ERROR! ") || line.starts_with("[ERROR]: ");
    if (begins && said.empty()) {
      said.push_back(line.substr(line.find(' ') + 1));
    } else if (line.starts_with("The error appears to be in") || line.starts_with("Origin: ")) {
      if (!said.empty()) said.push_back(line.substr(0, line.find(", but may")));
      break;
    } else if (!said.empty() && line.starts_with("Could not find")) {
      said.push_back(line);
    }
  }
  return truncate_utf8(one_line(join(said, " ")), kLongestReason);
}

class LoadedSteps {
 public:
  explicit LoadedSteps(DaemonConfig config) : config_(std::move(config)) {}

  std::optional<Problem> check(std::string_view stage) EXCLUDES(mutex_) {
    const fs::path site = backup::site_dir_beside(config_.file);
    if (!has_steps_in(site, stage)) return std::nullopt;
    const std::string name(stage), digest = site_digest(config_);
    const MutexLock lock(mutex_);
    if (loaded_[name] == digest) return std::nullopt;
    const auto answer = load_site_file(config_, site, stage);
    if (!answer || answer->timed_out) return std::nullopt;
    if (answer->status.ok()) loaded_[name] = digest;
    const std::string why = answer->status.ok() ? "" : load_error_in(answer->text);
    if (why.empty()) return std::nullopt;
    return Problem{"site_steps_invalid",
                   std::format("Ansible cannot load the site's {}.yml: {}", stage, why),
                   std::format("correct {}.yml or install the collection that it uses; until then, "
                               "these steps fail",
                               (site / name).string()),
                   ""};
  }

 private:
  const DaemonConfig config_;
  Mutex mutex_;
  std::map<std::string, std::string> loaded_ GUARDED_BY(mutex_);  // the site's digest, by stage
};

}  // namespace

SiteCheck make_site_check(const DaemonConfig& config) {
  return std::bind_front(&LoadedSteps::check, std::make_shared<LoadedSteps>(config));
}

bool has_steps_in(const fs::path& site, std::string_view stage) {
  std::error_code ec;
  return !site.empty() && fs::symlink_status(site / (std::string(stage) + ".yml"), ec).type() !=
                              fs::file_type::not_found;
}

}  // namespace clusterctl::daemon
