#include "cli/machine/standby_files.h"

#include <format>

#include "backup/places.h"
#include "base/strings.h"
#include "inventory/inventory.h"
#include "lead/member.h"

namespace clusterctl::cli {
namespace {

using Pointer = Json::json_pointer;

constexpr const char* kStandbyConfigHead =
    "# Written by clusterctl controller join, from the leader's configuration. Make each change\n"
    "# on all controllers. Every key and its default: docs/configuration.md.\n";

std::set<fs::path> entries_of(const fs::path& folder) {
  std::set<fs::path> out;
  std::error_code ec;
  for (fs::directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec))
    out.insert(it->path());
  return out;
}

std::string setting_at(const Json& config, const char* pointer, const std::string& fallback = "") {
  const Pointer at(pointer);
  return config.contains(at) && config.at(at).is_string() ? config.at(at).get<std::string>()
                                                          : fallback;
}

// A listener on one address of the leader moves to this machine's address.
void move_listener(Json& config, const std::string& address) {
  const std::string listen = setting_at(config, "/listen/tcp");
  const size_t colon = listen.rfind(':');
  if (colon == std::string::npos || is_wildcard_address(listen.substr(0, colon))) return;
  config["listen"]["tcp"] = host_in_url(address) + listen.substr(colon);
}

// The daemon tells clients the first of these names. The others may be those of a balancer.
void put_own_host_first(Json& config, const std::string& address) {
  const Pointer at("/auth/hosts");
  Json hosts = Json::array({address});
  for (const Json& host : config.contains(at) ? config.at(at) : Json::array()) {
    if (host != address) hosts.push_back(host);
  }
  config[at] = std::move(hosts);
}

}  // namespace

Status check_no_controller(const ControllerSetup& setup) {
  const std::string state = setup.state_dir.string();
  const std::string move_away =
      std::format("systemctl stop clusterctl clusterctl-etcd && mv {0} {0}.old", state);
  if (is_in_group(setup)) {
    return fail(Code::kConflict, "member",
                std::format("this machine is a controller of a group, or was one: see {}", state),
                "if clusterctl controller ls on the leader no longer lists it: " + move_away);
  }
  if (!has_state(setup)) return {};
  return fail(Code::kConflict, "other_state",
              std::format("{} holds the state of another controller", state),
              "if nobody needs that controller: " + move_away);
}

Json standby_config(const Json& leader, const ControllerSetup& setup, const std::string& address,
                    bool own_socket) {
  Json config = leader;
  // The leader's certificate names the leader.
  config.erase("tls");
  const fs::path leader_state = setting_at(leader, "/state_dir", backup::kDefaultStateDir);
  config["state_dir"] = setup.state_dir.string();
  if (own_socket) config["listen"]["unix"] = setup.socket.string();
  move_listener(config, address);
  put_own_host_first(config, address);
  std::set<fs::path> taken{setup.config};
  // The leader does not get to choose a folder to write in.
  for (const backup::NamedFile& file : backup::named_files(config)) {
    const fs::path in_state = backup::path_below(leader_state, file.path);
    fs::path path = in_state.empty() ? setup.config.parent_path() / file.path.filename()
                                     : setup.state_dir / in_state;
    if (!taken.insert(path).second) path = setup.config.parent_path() / file.setting;
    config[file.pointer] = path.string();
  }
  return config;
}

StandbyFiles::StandbyFiles(ControllerSetup setup, std::string address, bool own_socket)
    : setup_(std::move(setup)),
      address_(std::move(address)),
      own_socket_(own_socket),
      state_before_(entries_of(setup_.state_dir)) {}

// A daemon that has run in between has added files of its own. Any other new file is not ours.
StandbyFiles::~StandbyFiles() {
  if (kept_) return;
  std::error_code ignored;
  for (const char* name : {"group", "clusterctl.db", "clusterctl.db-wal", "clusterctl.db-shm",
                           "clusterctl.db.lock", "sealing-key.path", "runs", "cluster-backups"}) {
    const fs::path entry = setup_.state_dir / name;
    if (!state_before_.contains(entry)) fs::remove_all(entry, ignored);
  }
}

void StandbyFiles::keep() {
  kept_ = true;
  created_.keep();
}

Status StandbyFiles::write(const Json& answer, std::vector<std::string>& done) {
  if (auto ok = created_.folder(setup_.state_dir, 0700); !ok) return ok;
  const auto config = settle_config(answer, done);
  if (!config) return fail(config.error());
  const Json contents = answer.value("files", Json::object());
  for (const backup::NamedFile& file : backup::named_files(*config)) {
    if (auto ok = place_named(file, contents); !ok) return ok;
  }
  const std::string sealing_keys = get_string(answer, "sealing_keys").value_or("");
  if (!sealing_keys.empty()) {
    if (auto ok = place(backup::sealing_file_beside(setup_.config), sealing_keys, 0600); !ok)
      return ok;
  }
  if (auto ok = lead::install_member(setup_.state_dir, answer.value("group", Json())); !ok)
    return ok;
  done.push_back(std::format("wrote the keys and {}", lead::group_dir(setup_.state_dir).string()));
  return {};
}

Result<Json> StandbyFiles::settle_config(const Json& answer, std::vector<std::string>& done) {
  if (setup_.text.empty()) {
    const auto own = read_file(setup_.config);
    if (!own) return fail(own.error());
    done.push_back("kept " + setup_.config.string());
    return backup::parse_config(*own, setup_.config);
  }
  auto leader =
      backup::parse_config(get_string(answer, "config").value_or(""), "the leader's configuration");
  if (!leader) return leader;
  Json config = standby_config(*leader, setup_, address_, own_socket_);
  if (auto ok = place(setup_.config, kStandbyConfigHead + inventory::to_yaml(config), 0640); !ok)
    return fail(ok.error());
  done.push_back("wrote " + setup_.config.string());
  if (!setting_at(*leader, "/tls/certificate").empty()) {
    done.push_back(
        "left out the leader's tls section: give this controller a certificate from the same "
        "authority, or clients will not trust it");
  }
  return config;
}

Status StandbyFiles::place_named(const backup::NamedFile& file, const Json& contents) {
  if (file.setting.starts_with("tls.")) return {};
  const auto content = [&](const std::string& key) {
    return get_string(contents, key).value_or("");
  };
  if (content(file.setting).empty()) return {};
  Status done = place(file.path, content(file.setting), 0600);
  for (const char* suffix : backup::kKeySuffixes) {
    const std::string more = content(file.setting + suffix);
    if (done && !more.empty()) done = place(file.path.string() + suffix, more, 0644);
  }
  return done;
}

// A machine that was in the group before still has these files.
Status StandbyFiles::place(const fs::path& file, const std::string& content, mode_t mode) {
  if (const auto there = read_file(file); there && *there == content) return {};
  Status ok = created_.folder(file.parent_path(), 0755);
  if (ok) ok = created_.file(file, content, mode);
  if (ok || ok.error().reason != "exists") return ok;
  return fail(Code::kConflict, "exists",
              std::format("{} exists and differs from the leader's", one_line(file.string())),
              "move it away, then run this command again");
}

}  // namespace clusterctl::cli
