#include "dtr/commands.h"

#include <deque>

namespace dtr {
namespace {

using ddc::Flag;
using ddc::Flags;
using ddc::kNever;
using ddc::Takes;
using ddc::Version;

constexpr Takes kSwitch = Takes::kNothing, kValue = Takes::kValue;
constexpr Version k24{2, 4, 0}, k26{2, 6, 0}, k264{2, 6, 4}, k27{2, 7, 0}, k29{2, 9, 0},
    k2918{2, 9, 18};

// MSR 2.9 has the variables DTR_… under the names MSR_….
Flags with_new_names(const Flags& flags) {
  static std::deque<std::string> names;  // the table points into it
  Flags all;
  for (Flag flag : flags) {
    if (!std::string(flag.variable).starts_with("DTR_")) {
      all.push_back(flag);
      continue;
    }
    Flag renamed = flag;
    renamed.since = std::max(flag.since, k29);
    renamed.variable = names.emplace_back("MSR_" + std::string(flag.variable).substr(4)).c_str();
    flag.until = k29;
    all.push_back(flag);
    all.push_back(renamed);
  }
  return all;
}

const Flags kCommon{{"ucp-url", kValue, k24, kNever, "UCP_URL"},
                    {"ucp-username", kValue, k24, kNever, "UCP_USERNAME"},
                    {"ucp-password", kValue, k24, kNever, "UCP_PASSWORD"},
                    {"ucp-ca", kValue, k24, kNever, "UCP_CA"},
                    {"ucp-insecure-tls", kSwitch, k24, kNever, "UCP_INSECURE_TLS"},
                    {"debug", kSwitch, k24, kNever, "DEBUG"},
                    {"help-extended", kSwitch, k24, kNever, "DTR_EXTENDED_HELP"},
                    {"nocolor", kSwitch, k29}};

const Flags kNode{{"ucp-node", kValue, k24, kNever, "UCP_NODE"},
                  {"replica-id", kValue, k24, kNever, "DTR_INSTALL_REPLICA_ID"}};
const Flags kExisting{{"existing-replica-id", kValue, k24, kNever, "DTR_REPLICA_ID"}};
const Flags kPorts{{"replica-http-port", kValue, k24, kNever, "REPLICA_HTTP_PORT"},
                   {"replica-https-port", kValue, k24, kNever, "REPLICA_HTTPS_PORT"},
                   {"replica-rethinkdb-cache-mb", kValue, k24, kNever, "RETHINKDB_CACHE_MB"}};
const Flags kNewReplica{{"custom-ca-cert-bundle", kValue, k29}, {"max-wait", kValue, k29}};

const Flags kSettings{{"dtr-external-url", kValue, k24, kNever, "DTR_EXTERNAL_URL"},
                      {"dtr-ca", kValue, k24, kNever, "DTR_CA"},
                      {"dtr-cert", kValue, k24, kNever, "DTR_CERT"},
                      {"dtr-key", kValue, k24, kNever, "DTR_KEY"},
                      {"nfs-storage-url", kValue, k24, kNever, "NFS_STORAGE_URL"},
                      {"nfs-options", kValue, k27, kNever, "NFS_OPTIONS"},
                      {"async-nfs", kSwitch, k27, kNever, "ASYNC_NFS"},
                      {"dtr-storage-volume", kValue, k24, kNever, "DTR_STORAGE_VOLUME"},
                      {"http-proxy", kValue, k24, kNever, "DTR_HTTP_PROXY"},
                      {"https-proxy", kValue, k24, kNever, "DTR_HTTPS_PROXY"},
                      {"no-proxy", kValue, k24, kNever, "DTR_NO_PROXY"},
                      {"log-protocol", kValue, k24, kNever, "LOG_PROTOCOL"},
                      {"log-host", kValue, k24, kNever, "LOG_HOST"},
                      {"log-level", kValue, k24, kNever, "LOG_LEVEL"},
                      {"enable-pprof", kSwitch, k24, kNever, "DTR_PPROF"},
                      {"enable-client-cert-auth", kSwitch, k27},
                      {"client-cert-auth-ca", kValue, k27, kNever, "CLIENT_CA"}};

Command command(const char* name, const char* summary,
                int (*run)(const Command&, const ddc::Options&), const Flags& flags,
                Version since = k24) {
  return {name, summary, since, run, with_new_names(flags)};
}

}  // namespace

const std::vector<Command>& commands() {
  static const Flags overlay{{"overlay-subnet", kValue, k24, kNever, "DTR_OVERLAY_SUBNET"}};
  static const std::vector<Command> all{
      command("install", "Install Docker Trusted Registry", run_on_new_node,
              kCommon + kNode + kPorts + kSettings + overlay + kNewReplica),
      command("join", "Add a new replica to an existing DTR cluster", run_on_new_node,
              kCommon + kNode + kExisting + kPorts + kNewReplica +
                  Flags{{"skip-network-test", kSwitch, k24, kNever, "DTR_SKIP_NETWORK_TEST"},
                        {"unsafe-join", kSwitch, k24, kNever, "DTR_UNSAFE_JOIN"}}),
      command(
          "reconfigure", "Change DTR configurations", run_on_replica,
          kCommon + kExisting + kPorts + kSettings + Flags{{"storage-migrated", kSwitch, k264}}),
      command("remove", "Remove a DTR replica from a cluster", run_on_replica,
              kCommon + kExisting +
                  Flags{{"replica-ids,replica-id", kValue, k24, kNever, "DTR_REMOVE_REPLICA_IDS"}}),
      command("destroy", "Destroy a DTR replica's data", destroy,
              kCommon + Flags{{"replica-id", kValue, k24, kNever, "DTR_DESTROY_REPLICA_ID"}}),
      command(
          "restore", "Install DTR from an existing backup", run_on_new_node,
          kCommon + kNode + kPorts + kSettings + Flags{{"dtr-use-default-storage", kSwitch, k26}}),
      command("backup", "Create a backup of DTR", backup,
              kCommon + kExisting +
                  Flags{{"offline-backup", kSwitch, k27}, {"ignore-scan-data", kSwitch, k2918}}),
      command("upgrade", "Upgrade DTR 2.x cluster to this version", run_on_replica,
              kCommon + kExisting),
      command("images", "List all the images necessary to install DTR", images,
              {{"debug", kSwitch, k24, kNever, "DEBUG"}}),
      command(
          "emergency-repair", "Recover DTR from loss of quorum", run_on_replica,
          kCommon + kExisting + overlay + Flags{{"prune", kSwitch, k26}, {"yes,y", kSwitch, k26}},
          k26),
  };
  return all;
}

}  // namespace dtr
