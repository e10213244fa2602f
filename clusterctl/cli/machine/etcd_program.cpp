#include "cli/machine/etcd_program.h"

#include <unistd.h>

#include <tuple>

#include "base/strings.h"
#include "cli/machine/controller_files.h"
#include "cli/machine/program.h"
#include "lead/member.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::minutes kAptWait{10};
constexpr const char* kEtcdOwnUnit = "etcd.service";

std::unexpected<Error> no_etcd(const std::string& why) {
  return fail(Code::kRefused, "no_etcd", "a group of controllers needs etcd, and " + why,
              "put etcd 3.4 or later into /usr/local/bin, then run this command again");
}

Result<std::string> apt_get(const std::vector<std::string>& arguments) {
  std::vector<std::string> argv{
      "env", "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1", "apt-get", "-qqy",
      "-o",  "DPkg::Lock::Timeout=300"};
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  return run_program(std::move(argv), "", kAptWait);
}

// A new machine may have no package lists, or old ones.
Status install_etcd_package() {
  const std::vector<std::string> install{"install", "--no-install-recommends", "etcd-server"};
  if (apt_get(install)) return {};
  std::ignore = apt_get({"update"});
  const auto again = apt_get(install);
  if (again) return {};
  const std::string& said = again.error().message;
  const size_t cause = said.rfind("E: ");
  return fail(Code::kRefused, "no_etcd",
              "apt-get cannot install etcd-server: " +
                  (cause == std::string::npos ? said : said.substr(cause + 3)),
              "this machine has to reach its package mirror; then run this command again");
}

}  // namespace

Status install_etcd(const std::function<void(const std::string&)>& tell) {
  if (lead::find_etcd()) return {};
  if (::geteuid() != 0) return no_etcd("only root can install it");
  if (!has_systemd() || !has_program("apt-get")) return no_etcd("this machine has none");
  const auto state = run_program({"systemctl", "show", "-P", "LoadState", kEtcdOwnUnit});
  if (!state) return fail(state.error());
  const bool masked = trim(*state) == "masked";
  // Debian's package would enable and start somebody else's unit of that name.
  if (!masked && trim(*state) != "not-found")
    return no_etcd("the program of this machine's etcd.service is not in PATH");
  tell("installing the package etcd-server");
  if (masked) return install_etcd_package();
  if (auto ok = run_program({"systemctl", "mask", kEtcdOwnUnit}); !ok) return fail(ok.error());
  Status installed = install_etcd_package();
  auto off = run_program({"systemctl", "unmask", kEtcdOwnUnit});
  if (off) off = run_program({"systemctl", "disable", kEtcdOwnUnit});
  if (installed && !off) return fail(off.error());
  return installed;
}

}  // namespace clusterctl::cli
