#include "controller/state/ssh_keys.h"

#include <algorithm>
#include <system_error>

#include "base/json_fields.h"
#include "base/log.h"
#include "base/strings.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMaxSshKeyBytes = 1 << 20;

// Only a file with the very content of one of the ring's keys is ever replaced.
Status replace_configured_key(const Settings& settings, const SshKeyRing& ring) {
  const fs::path folder = ssh_key_folder(settings), configured = settings.run_defaults.private_key;
  const auto present = read_file(configured, kMaxSshKeyBytes);
  const auto is_present = [&](const SshKey& key) {
    const auto content = read_file(folder / key.file, kMaxSshKeyBytes);
    return present && content && *content == *present;
  };
  std::error_code ec;
  if (fs::is_symlink(configured, ec) || is_present(ring.keys.front()) ||
      (std::ranges::none_of(ring.keys, is_present) &&
       std::ranges::none_of(ring.retired, is_present)))
    return {};
  const SshKey& newest = ring.keys.front();
  const auto content = read_file(folder / newest.file, kMaxSshKeyBytes);
  if (!content) return fail(content.error());
  // The private key comes last, so that a crash in between repeats both.
  const std::string line = newest.public_key + " clusterctl\n";
  if (auto ok = write_file_atomic(configured.string() + ".pub", line, 0644); !ok) return ok;
  return write_file_atomic(configured, *content, 0600);
}

}  // namespace

bool SshKeyRing::knows(const std::string& public_key) const {
  return std::ranges::count(keys, public_key, &SshKey::public_key) > 0 ||
         std::ranges::count(retired, public_key, &SshKey::public_key) > 0;
}

static void convert(JsonFields& f, SshKey& key) {
  f.required("file", key.file).not_empty();
  f.required("public", key.public_key);
}

void convert(JsonFields& f, SshKeyRing& ring) {
  f.required("keys", ring.keys);
  f.required("retired", ring.retired);
  f.required("operators_key", ring.operators_key);
  f.required("newest_in_use", ring.newest_in_use);
}

// read_records() has refused a damaged ring.
SshKeyRing ssh_key_ring(const State& state) {
  const auto stored = state.secrets.find(kSshKeyRing);
  if (stored == state.secrets.end()) return {};
  return decode_record<SshKeyRing>(stored->second).value_or(SshKeyRing());
}

Json to_json(const SshKeyRing& ring) {
  return encode_view(ring);
}

fs::path ssh_key_folder(const Settings& settings) {
  return fs::path(settings.run_defaults.pki_dir) / "ssh";
}

std::vector<SshKey> ssh_keys(const Settings& settings, const State& state) {
  const SshKeyRing ring = ssh_key_ring(state);
  std::vector<SshKey> out = ring.keys;
  for (SshKey& key : out) key.file = ssh_key_folder(settings) / key.file;
  const SshKey configured{settings.run_defaults.private_key, settings.ssh_public_key};
  if (configured.file.empty() || ring.knows(configured.public_key)) return out;
  // A key that the operator has configured since the last rotation is the newest.
  out.insert(configured.public_key == ring.operators_key ? out.end() : out.begin(), configured);
  return out;
}

std::string ssh_public_key(const Settings& settings, const State& state) {
  const std::vector<SshKey> keys = ssh_keys(settings, state);
  return keys.empty() ? settings.ssh_public_key : keys.front().public_key;
}

job::RunDefaults run_defaults(const Settings& settings, const State& state) {
  job::RunDefaults out = settings.run_defaults;
  const std::vector<SshKey> keys = ssh_keys(settings, state);
  if (!keys.empty()) out.private_key = keys.front().file;
  for (size_t i = 1; i < keys.size(); ++i) out.other_keys.push_back(keys[i].file);
  return out;
}

bool is_controllers_own_key(const fs::path& key, const fs::path& config_file) {
  std::error_code ec;
  if (config_file.empty() || fs::is_symlink(key, ec) ||
      !fs::equivalent(key.parent_path(), fs::absolute(config_file, ec).parent_path(), ec))
    return false;
  const auto line = read_file(key.string() + ".pub", kMaxSshKeyBytes);
  const std::vector<std::string> words = split(trim(line.value_or("")), ' ', true);
  return words.size() == 3 && words[2] == "clusterctl";
}

void advance_ssh_keys(const State& before, bool finished, Change& change) {
  SshKeyRing ring = ssh_key_ring(before);
  if (ring.keys.empty() || (ring.newest_in_use && !finished)) return;
  ring.newest_in_use = true;
  if (finished) {
    ring.retired.insert(ring.retired.end(), ring.keys.begin() + 1, ring.keys.end());
    ring.keys.resize(1);
  }
  change.secrets[kSshKeyRing] = to_json(ring);
}

void tidy_ssh_keys(const Settings& settings, const State& state) {
  const SshKeyRing ring = ssh_key_ring(state);
  if (!ring.newest_in_use || ring.keys.empty()) return;
  const fs::path folder = ssh_key_folder(settings);
  if (auto ok = replace_configured_key(settings, ring); !ok) {
    log::warn("ssh.private_key keeps the old key, and the new one is {}: {}",
              (folder / ring.keys.front().file).string(), ok.error().line());
  }
  std::error_code ignored;
  for (const SshKey& key : ring.retired) {
    fs::remove(folder / key.file, ignored);
    fs::remove(folder / (key.file + ".pub"), ignored);
  }
}

}  // namespace clusterctl::controller
