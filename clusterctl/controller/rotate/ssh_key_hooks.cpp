#include "controller/rotate/ssh_key_hooks.h"

#include <unistd.h>

#include <algorithm>
#include <format>
#include <system_error>

#include "ansible/private_key.h"
#include "ansible/ssh_args.h"
#include "base/process.h"
#include "base/strings.h"
#include "controller/state/core.h"
#include "controller/state/open_rotations.h"
#include "controller/state/ssh_keys.h"

namespace clusterctl::controller {
namespace {

// sshd gives up after six keys by default, and the operator's key may come on top of these.
constexpr size_t kMostOwnSshKeys = 4;

bool starts_ssh_rotation(const plan::Stage& stage) {
  return stage.vars.own.value(plan::kStartsRotation, false);
}

bool retires_configured_key(const Settings& settings, const SshKeyRing& ring) {
  return settings.ssh_key_is_own || ring.knows(settings.ssh_public_key);
}

Status check_new_ssh_rotation(const Settings& settings, const State& now) {
  if (ssh_keys(settings, now).empty() || ssh_public_key(settings, now).empty()) {
    return fail(Code::kConflict, "no_ssh_key",
                "the controller has no SSH key of its own to rotate: ssh.private_key is not set",
                "set ssh.private_key in the daemon's configuration and restart it");
  }
  const SshKeyRing ring = ssh_key_ring(now);
  if (ring.keys.size() >= kMostOwnSshKeys) {
    return fail(Code::kConflict, "not_rotated",
                std::format("unfinished rotations have left the controller with {} SSH keys, and "
                            "sshd would not try many more",
                            ring.keys.size()),
                "finish them first: bring the missing nodes back, or remove them");
  }
  const std::string& file = settings.run_defaults.private_key;
  if (file.empty() || !retires_configured_key(settings, ring)) return {};
  for (const auto& [id, node] : now.fleet->nodes) {
    if (!join(node.spec.ssh.extra_args, " ").contains(file)) continue;
    return fail(
        Code::kConflict, "not_rotated",
        std::format("ssh.extra_args of {} names {}, which the rotation replaces", node.name, file),
        "remove that argument, and name a jump host in ssh.jump");
  }
  return {};
}

Result<SshKey> generate_ssh_key(const fs::path& folder, const std::string& name) {
  const fs::path file = folder / name;
  std::error_code ignored;  // A daemon that was killed here has left a key that nobody knows.
  fs::remove(file, ignored);
  ProcessSpec keygen;
  keygen.argv = {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "clusterctl", "-f", file};
  keygen.env = {{"PATH", "/usr/local/bin:/usr/bin:/bin"}, {"LANG", "C.UTF-8"}};
  const auto made = run_process(std::move(keygen), std::chrono::seconds(60));
  if (!made) return fail(made.error());
  if (!made->status.ok()) {
    return fail(
        Code::kInternal, "run_failed",
        std::format("ssh-keygen could not make {}: {}", file.string(), one_line(trim(made->text))));
  }
  // ssh-keygen does not sync, and the key must survive a power cut once a node relies on it.
  const auto content = read_file(file);
  if (!content) return fail(content.error());
  if (auto ok = write_file_atomic(file, *content, 0600); !ok) return fail(ok.error());
  const auto public_key = ansible::public_key_of(file);
  if (!public_key) return fail(public_key.error());
  return SshKey{name, *public_key};
}

// The ring gets a copy of the controller's own key, because ssh.private_key is replaced before the
// last node has the new one. The operator's key is only noted.
Status take_in_configured_key(const Settings& settings, const std::string& name, SshKeyRing& ring) {
  const std::string& file = settings.run_defaults.private_key;
  if (file.empty()) return {};
  const auto present = ansible::public_key_of(file);
  if (!present) return fail(present.error());
  if (ring.knows(*present) && ring.knows(settings.ssh_public_key)) return {};
  if (*present != settings.ssh_public_key) {
    return fail(Code::kInternal, "run_failed",
                std::format("{} has changed since the daemon started", file),
                "restart the daemon, then run the command again");
  }
  ring.operators_key = settings.ssh_key_is_own ? "" : *present;
  if (!settings.ssh_key_is_own) return {};
  const auto content = read_file(file);
  if (!content) return fail(content.error());
  ring.keys.insert(ring.keys.begin(), {name, *present});
  return write_file_atomic(ssh_key_folder(settings) / name, *content, 0600);
}

Status begin_ssh_rotation(Core& core, const job::Job& job) {
  const Settings& settings = core.settings();
  if (auto ok = check_new_ssh_rotation(settings, *core.state()); !ok) return ok;
  if (auto ok = make_dirs(ssh_key_folder(settings), 0700); !ok) return ok;
  const auto key = generate_ssh_key(ssh_key_folder(settings), job.id);
  if (!key) return fail(key.error());
  Edit edit(core, Caller::daemon("stepper"));
  SshKeyRing ring = ssh_key_ring(*edit.state());
  if (auto ok = take_in_configured_key(settings, job.id + "-former", ring); !ok) return ok;
  ring.keys.insert(ring.keys.begin(), *key);
  ring.newest_in_use = false;
  edit.change.secrets[kSshKeyRing] = to_json(ring);
  begin_rotation(edit, job, "");
  return edit.commit();
}

// Returns by node name the option with which ssh passes the node's jump host with `key` alone.
Json jumps_with_key(const fleet::Snapshot& fleet, const job::StageStatus& stage,
                    const std::string& key) {
  constexpr std::string_view kJump = "ProxyCommand=ssh ";
  Json out = Json::object();
  for (const std::string& id : stage.nodes) {
    const auto node = fleet.nodes.find(id);
    if (node == fleet.nodes.end() || node->second.spec.ssh.jump.empty()) continue;
    const fleet::Ssh& ssh = node->second.spec.ssh;
    const auto words = ansible::connection_words({id, key, "/dev/null", &ssh});
    const auto jump =
        std::ranges::find_if(words, [&](const std::string& w) { return w.starts_with(kJump); });
    if (jump == words.end()) continue;
    out[node->second.name] = {
        {"host", ssh.jump},
        {"option", std::format("{}-S none {}", kJump, jump->substr(kJump.size()))}};
  }
  return out;
}

}  // namespace

Status preview_ssh_rotation(const Core& core, const State& now, plan::Plan& plan) {
  const Settings& settings = core.settings();
  if (starts_ssh_rotation(plan.stages.front())) {
    if (auto ok = check_new_ssh_rotation(settings, now); !ok) return ok;
  }
  plan.notes.emplace_back(
      "Each node gets the new key with the options of the old one. It loses the controller's old "
      "key only after a login with the new one has worked. No other key is touched.");
  const fs::path file = settings.run_defaults.private_key;
  const std::string folder = ssh_key_folder(settings);
  if (!file.empty() && !retires_configured_key(settings, ssh_key_ring(now))) {
    plan.notes.push_back(std::format(
        "{} counts as your own key, because `cluster init` did not make it. It stays on the nodes "
        "and on disk. The new key is kept in {}.",
        file.string(), folder));
  } else if (!file.empty() && ::access(file.parent_path().c_str(), W_OK) == 0) {
    plan.notes.push_back(std::format("The new key replaces {}.", file.string()));
  } else {
    plan.notes.push_back(std::format(
        "The new key is kept in {}, because the daemon cannot write ssh.private_key.", folder));
  }
  plan.notes.emplace_back(
      "Backups of the controller from before lack the new key, so make a new one afterwards.");
  return {};
}

Result<Json> prepare_ssh_rotation(Core& core, const job::Job& job, const job::StageStatus& stage) {
  if (starts_ssh_rotation(stage.def) && !has_begun_rotation(*core.state(), job)) {
    if (auto ok = begin_ssh_rotation(core, job); !ok) return fail(ok.error());
  }
  const auto now = core.state();
  const SshKeyRing ring = ssh_key_ring(*now);
  if (ring.keys.empty())
    return fail(Code::kInternal, "run_failed", "the record of the controller's SSH keys is gone");
  Json rotation{{"old", Json::array()}, {"comment", "clusterctl-" + now->fleet->cluster.id}};
  for (const SshKey& key : ssh_keys(core.settings(), *now)) {
    Json entry{{"file", key.file}, {"public", key.public_key}};
    if (key.public_key == ring.keys.front().public_key) {
      rotation["new"] = std::move(entry);
      rotation["jumps"] = jumps_with_key(*now->fleet, stage, key.file);
    } else if (!key.public_key.empty()) {
      entry["retires"] = ring.knows(key.public_key);
      rotation["old"].push_back(std::move(entry));
    }
  }
  return Json{{"clusterctl_ssh_rotation", std::move(rotation)}};
}

}  // namespace clusterctl::controller
