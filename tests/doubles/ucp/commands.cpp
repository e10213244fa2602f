#include "ucp/commands.h"

namespace ucp {
namespace {

using ddc::Flag;
using ddc::Flags;
using ddc::kNever;
using ddc::Takes;
using ddc::Version;

constexpr Takes kSwitch = Takes::kNothing, kValue = Takes::kValue, kValues = Takes::kValues;
constexpr Version k20{2, 0, 0}, k21{2, 1, 0}, k22{2, 2, 0}, k30{3, 0, 0}, k31{3, 1, 0},
    k32{3, 2, 0}, k33{3, 3, 0}, k354{3, 5, 4}, k38{3, 8, 0};

const Flags kLog{{"debug,D", kSwitch}, {"jsonlog", kSwitch}};
const Flags kInteractive{{"interactive,i", kSwitch}};
const Flags kRegistry{{"registry-username", kValue, k20, kNever, "REGISTRY_USERNAME"},
                      {"registry-password", kValue, k20, kNever, "REGISTRY_PASSWORD"}};
const Flags kPull{{"pull", kValue, k20, kNever, "", "missing"}};
const Flags kId{{"id", kValue}};

Flags admin(Version until) {
  return {{"admin-username", kValue, k20, until, "UCP_ADMIN_USER"},
          {"admin-password", kValue, k20, until, "UCP_ADMIN_PASSWORD"}};
}

const Flags kAddresses{{"san", kValues, k20, kNever, "UCP_HOSTNAMES"},
                       {"host-address", kValue, k20, kNever, "UCP_HOST_ADDRESS"},
                       {"data-path-addr", kValue, k22, kNever, "UCP_DATA_PATH_ADDR"},
                       {"swarm-grpc-port", kValue, k20, kNever, "", "2377"},
                       {"unlock-key", kValue, k21, kNever, "UNLOCK_KEY"},
                       {"force-minimums", kSwitch, k30}};

const Flags kInstallOnly{
    {"controller-port", kValue, k20, kNever, "", "443"},
    {"swarm-port", kValue, k20, kNever, "", "2376"},
    {"kube-apiserver-port", kValue, k30, kNever, "", "6443"},
    {"dns", kValues, k20, kNever, "DNS"},
    {"dns-opt", kValues, k20, kNever, "DNS_OPT"},
    {"dns-search", kValues, k20, kNever, "DNS_SEARCH"},
    {"kv-timeout", kValue, k20, kNever, "KV_TIMEOUT", "5000"},
    {"kv-snapshot-count", kValue, k20, kNever, "KV_SNAPSHOT_COUNT", "20000"},
    {"from-backup", kSwitch, k20, k21},
    {"passphrase", kValue, k20, k21},
    {"license", kValue, Version{2, 0, 2}, kNever, "UCP_LICENSE"},
    {"existing-config", kSwitch, k22},
    {"force-insecure-tcp", kSwitch, k22},
    {"external-server-cert", kSwitch},
    {"preserve-certs", kSwitch},
    {"disable-tracking", kSwitch},
    {"disable-usage", kSwitch},
    {"swarm-experimental", kSwitch},
    {"binpack", kSwitch},
    {"random", kSwitch},
    {"external-service-lb", kValue},
    {"enable-profiling", kSwitch},
    {"cni-installer-url", kValue, k30},
    {"pod-cidr", kValue, k30, kNever, "", "192.168.0.0/16"},
    {"cloud-provider", kValue, k30},
    {"unmanaged-cni", kSwitch, k31},
    {"service-cluster-ip-range", kValue, k32, kNever, "", "10.96.0.0/16"},
    {"nodeport-range", kValue, k32, kNever, "", "32768-35535"},
    {"azure-ip-count", kValue, k32, kNever, "", "128"},
    {"skip-cloud-provider-check", kSwitch, k32},
    {"storage-iscsi", kSwitch, k32},
    {"storage-expt-enabled", kSwitch, k32},
    {"iscsiadm-path", kValue, k32},
    {"iscsidb-path", kValue, k32},
    {"swarm-only", kSwitch, k33},
    {"calico-vxlan", kSwitch, k33},
};

const Flags kUpgradeOnly{{"host-address", kValue, k20, kNever, "UCP_HOST_ADDRESS"},
                         {"force-minimums", kSwitch, k32},
                         {"manual-worker-upgrade", kSwitch, k32},
                         {"force-recent-backup", kSwitch, k33},
                         {"force-port-check", kSwitch, k33}};

const Flags kUninstallOnly{{"purge-config", kSwitch, k22},
                           {"unmanaged-cni", kSwitch, k30},
                           {"no-purge-secret", kSwitch, k354}};

const Flags kBackupOnly{{"id", kValue, k20, k32},
                        {"passphrase", kValue},
                        {"no-passphrase", kSwitch, k32},
                        {"file", kValue, k32},
                        {"include-logs", kSwitch, k32, kNever, "", "true"}};

const Flags kRestoreOnly{{"id", kValue, k20, k21},
                         {"passphrase", kValue},
                         {"san", kValues, k21, kNever, "UCP_HOSTNAMES"},
                         {"host-address", kValue, k21, kNever, "UCP_HOST_ADDRESS"},
                         {"unlock-key", kValue, k21, kNever, "UNLOCK_KEY"},
                         {"data-path-addr", kValue, k32, kNever, "UCP_DATA_PATH_ADDR"},
                         {"swarm-grpc-port", kValue, k32, kNever, "", "2377"},
                         {"force-minimums", kSwitch, k32}};

const std::vector<Command> kCommands{
    {"install", "Install UCP on this node", k20, kNever, install,
     kLog + kInteractive + admin(kNever) + kRegistry + kPull + kAddresses + kInstallOnly},
    {"upgrade", "Upgrade the UCP cluster", k20, kNever, upgrade,
     kLog + kInteractive + admin(k38) + kRegistry + kPull + kId + kUpgradeOnly},
    {"uninstall-ucp", "Uninstall UCP from this swarm cluster", k20, kNever, uninstall,
     kLog + kInteractive + kRegistry + kPull + kId + kUninstallOnly},
    {"uninstall", "No longer used", k20, kNever, refuse_old_uninstall,
     kLog + kInteractive + kRegistry + kPull + kId},
    {"images", "Verify the UCP images on this node", k20, kNever, images,
     kLog + kRegistry + kPull +
         Flags{{"list", kSwitch}, {"enable-windows", kSwitch, k33}, {"swarm-only", kSwitch, k33}}},
    {"id", "Print the ID of UCP running on this node", k20, kNever, print_id, kLog},
    {"fingerprint", "Print the TLS fingerprint for this UCP server", k20, k22, print_fingerprint,
     kLog},
    {"backup", "Create a backup of a UCP manager node", k20, kNever, backup,
     kLog + kInteractive + kBackupOnly},
    {"restore", "Restore a UCP cluster from a backup", k20, kNever, restore,
     kLog + kInteractive + kRestoreOnly},
    {"dump-certs", "Print the public certificates used by this UCP web server", k20, kNever,
     dump_certificates, kLog + Flags{{"ca", kSwitch}, {"cluster", kSwitch}}},
    {"support", "Create a support dump for this UCP node", k20, kNever, support,
     kLog + Flags{{"loglines", kValue, k32, kNever, "", "10000"},
                  {"nodes", kValues, k32},
                  {"servicedriller", kSwitch, k32}}},
    {"example-config",
     "Display an example configuration file for UCP",
     k22,
     kNever,
     example_config,
     {}},
    {"port-check-server",
     "Check the suitability of the node for a UCP installation",
     k32,
     kNever,
     port_check_server,
     {{"listen-address,l", kValue, k32, kNever, "", ":2376"}}},
    {"stop", "Stop UCP components running on this node", k20, kNever, stop, kLog},
    {"restart", "Start or restart UCP components running on this node", k20, kNever, restart, kLog},
};

}  // namespace

const std::vector<Command>& commands() {
  return kCommands;
}

}  // namespace ucp
