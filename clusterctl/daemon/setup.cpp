#include "daemon/setup.h"

#include <sys/stat.h>
#include <unistd.h>

#include "backup/places.h"
#include "controller/vars/own_files.h"
#include "daemon/installation.h"
#include "daemon/listeners.h"
#include "fleet/placement/placement.h"
#include "store/sealing_keys.h"

namespace clusterctl::daemon {
namespace {

// The daemon's user owns the state, and only that user can judge the receivers' secret files.
bool uses_receivers_as_this_user(const fs::path& state_dir) {
  struct stat info{};
  return ::stat(state_dir.c_str(), &info) == 0 && info.st_uid == ::geteuid() &&
         ::access(backup::trial_marker(state_dir).c_str(), F_OK) != 0;
}

}  // namespace

Status DaemonSetup::check() {
  if (auto ok = open_catalog(); !ok) return ok;
  if (auto variables = read_variables(); !variables) return fail(variables.error());
  if (auto copies = playbook_copies(config); !copies) return fail(copies.error());
  if (auto ok = Listeners::check(config, clock.now()); !ok) return ok;
  // Any user may check a configuration, and only the daemon's can read its key.
  const auto keys = store::SealingKeys::open(sealing_place(config));
  if (!keys && keys.error().code != Code::kForbidden) return fail(keys.error());
  if (uses_receivers_as_this_user(config.state_dir)) {
    if (auto ok = notify::read_secrets(config.receivers); !ok) return ok;
  }
  return check_programs(config);
}

Status DaemonSetup::open() {
  isolate_trial();
  if (auto ok = open_catalog(); !ok) return ok;
  if (auto ok = check_programs(config); !ok) return ok;
  const std::string key_file = sealing_place(config).file.string();
  if (const fs::path note = backup::key_note(config.state_dir);
      read_file(note).value_or("") != key_file)
    (void)write_file_atomic(note, key_file, 0600);  // A backup can do without it.
  return notify::read_secrets(config.receivers);
}

const Result<std::string>& DaemonSetup::version_of_ansible() {
  if (!ansible_version_ || !*ansible_version_) ansible_version_ = ansible_version(config);
  return *ansible_version_;
}

// A trial copy has the configuration of the live controller, and may run beside it.
void DaemonSetup::isolate_trial() {
  trial = ::access(backup::trial_marker(config.state_dir).c_str(), F_OK) == 0;
  if (!trial) return;
  config.unix_socket = backup::trial_socket(config.state_dir);
  config.unix_group.clear();
  config.tcp_host.clear();
  config.compat_host.clear();
  config.monitor_enabled = config.looks_enabled = false;
  config.receivers.clear();
}

Status DaemonSetup::open_catalog() {
  if (config.playbooks.empty()) config.playbooks = default_playbooks();
  auto read = catalog::Catalog::read(config.playbooks / "catalog.yml");
  if (!read) {
    Error error = read.error();
    if (error.code == Code::kNotFound)
      error.hint = "set ansible.playbooks to the folder with catalog.yml and site.yml";
    return fail(std::move(error));
  }
  catalog = std::make_unique<catalog::Catalog>(std::move(*read));
  if (config.ansible_config.empty())
    config.ansible_config = config.playbooks.parent_path() / "ansible.cfg";
  return {};
}

Result<controller::RoleVariables> DaemonSetup::read_variables() const {
  auto out = controller::read_role_variables(config.playbooks.parent_path() / "roles");
  // Some variables belong to no role, such as those that the placement rules read.
  if (out) {
    for (std::string& name : fleet::rule_variables()) out->known.insert(std::move(name));
    for (const auto& [variable, words] : catalog->choices())
      controller::add_choices(out->types, variable, words);
    // The packages of any service can be replaced (plugins/filter/clusterctl.py).
    std::vector<std::string> host_files;
    for (const catalog::Service& s : catalog->services()) {
      out->known.insert(s.name + "_packages");
      host_files.insert(host_files.end(), s.host_files.begin(), s.host_files.end());
      if (const auto types = out->types.find(s.address); types != out->types.end()) {
        for (controller::VariableType& type : types->second) type.is_address = true;
      }
    }
    out->known.insert("ansible_python_interpreter");
    controller::add_backup_variables(*out);
    controller::guard_own_files(secret_paths(config), out->types, std::move(host_files));
  }
  return out;
}

}  // namespace clusterctl::daemon
