#include "daemon/own_report.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <format>
#include <set>

#include "api/compat/listen_address.h"
#include "backup/places.h"
#include "base/digest.h"
#include "base/host_name.h"
#include "base/names.h"
#include "base/this_host.h"
#include "daemon/installation.h"
#include "daemon/listeners.h"
#include "store/sealing_keys.h"

namespace clusterctl::daemon {
namespace {

constexpr size_t kShownDigest = 12;

// Connecting a datagram socket only looks the route up; nothing is sent.
std::string address_of_default_route() {
  const Fd fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (fd.get() < 0) return "";
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(9);
  ::inet_pton(AF_INET, "192.0.2.1", &address.sin_addr);
  socklen_t size = sizeof address;
  auto* general = reinterpret_cast<sockaddr*>(&address);
  char text[INET_ADDRSTRLEN] = {};
  const bool found = ::connect(fd.get(), general, size) == 0 &&
                     ::getsockname(fd.get(), general, &size) == 0 &&
                     ::inet_ntop(AF_INET, &address.sin_addr, text, sizeof text);
  return found ? text : "";
}

std::string default_address(const DaemonConfig& config) {
  if (!is_any_address(config.tcp_host)) return config.tcp_host;
  if (std::string routed = address_of_default_route(); !routed.empty()) return routed;
  for (const std::string& name : this_host_names()) {
    if (is_ip(name) && !is_loopback(name) && !name.starts_with("fe80:")) return name;
  }
  return "127.0.0.1";
}

// Jobs, health checks and notifications would change with the leader if these differed.
std::map<std::string, std::string> shared_settings(const DaemonConfig& config) {
  Json receivers = Json::array();
  for (const notify::Receiver& receiver : config.receivers)
    receivers.push_back(
        {receiver.name, receiver.url, receiver.events, receiver.only_trouble, receiver.mail.to});
  const Json settings{{"ssh.user", config.ssh_user},
                      {"notifications", receivers},
                      {"monitor.enabled", config.monitor_enabled},
                      {"looks.enabled", config.looks_enabled},
                      {"compat.enabled", config.compat},
                      {"jobs.keep", config.keep_jobs},
                      {"group.lease_seconds", config.lease_seconds}};
  std::map<std::string, std::string> out;
  for (const auto& [name, value] : settings.items())
    out[name] = sha256_hex(dump_json(value)).substr(0, kShownDigest);
  return out;
}

}  // namespace

lead::MemberAddress default_contact(const DaemonConfig& config) {
  char host[256] = {};
  (void)::gethostname(host, sizeof host - 1);
  const std::string name = normal_host_name(host);
  return {"", name.substr(0, name.find('.')), default_address(config)};
}

// The operator's certificate may name no address.
std::string api_url(const DaemonConfig& config, const lead::MemberAddress& contact, int port) {
  if (port == 0) return "";
  const bool by_address = is_any_address(config.tcp_host) && config.tls_certificate.empty();
  return std::format("https://{}:{}",
                     api::compat::url_host(by_address ? contact.address : public_host(config)),
                     port);
}

namespace {

std::string digest_of_folders(const fs::path& top, const std::vector<fs::path>& folders,
                              bool with_hidden) {
  std::set<fs::path> files;
  for (const fs::path& folder : folders) {
    std::error_code ec;
    for (fs::recursive_directory_iterator it(folder, ec), end; !ec && it != end; it.increment(ec)) {
      std::error_code ignored;
      const std::string name = it->path().filename();
      const bool skipped = name == "__pycache__" || (!with_hidden && name.starts_with('.'));
      if (skipped) it.disable_recursion_pending();
      if (!skipped && it->is_regular_file(ignored)) files.insert(it->path());
    }
  }
  Sha256Stream digest;
  for (const fs::path& file : files) {
    digest.add(file.lexically_relative(top).string() + "\n");
    digest.add(read_file(file, 4 << 20).value_or(""));
  }
  return digest.finish().substr(0, kShownDigest);
}

}  // namespace

std::string playbooks_digest(const DaemonConfig& config) {
  const fs::path top = config.playbooks.parent_path();
  return digest_of_folders(top, {config.playbooks, top / "roles"}, true);
}

std::string site_digest(const DaemonConfig& config) {
  const fs::path site = backup::site_dir_beside(config.file);
  return digest_of_folders(site, {site}, false);
}

lead::Report first_report(const DaemonConfig& config, const lead::MemberAddress& contact) {
  lead::Report out;
  out.machine_id = this_machine_id();
  out.url = api_url(config, contact, config.tcp_port);
  out.version = CLUSTERCTL_VERSION;
  out.build = this_build();
  out.playbooks = playbooks_digest(config);
  out.site = site_digest(config);
  out.settings = shared_settings(config);
  return out;
}

lead::Folders copied_folders(const DaemonConfig& config) {
  return {config.state_dir / "runs", backups_dir(config)};
}

std::vector<std::string> sealing_key_ids(const DaemonConfig& config) {
  std::vector<std::string> out;
  for (const store::SealingKey& key :
       store::read_ring(sealing_place(config).file).value_or(store::Ring()))
    out.push_back(key.id);
  return out;
}

}  // namespace clusterctl::daemon
