#include "cli/command_table.h"

#include "base/strings.h"

namespace clusterctl::cli {
namespace {

// With the common commands, this must fit the first 24 lines.
constexpr const char* kProgramDetails =
    "It installs Docker swarm, or UCP, DTR, UCARP and volplugin by a node's capabilities, on\n"
    "Cisco UCS B- and C-series or any machine with SSH; see docs/datacenter.md.\n\n"
    "To start a cluster, run these as root on one machine. They start the daemon (serve), add\n"
    "the machines that you reach by SSH, and install the services:\n"
    "  clusterctl cluster init --vip FREE_ADDRESS\n"
    "  clusterctl discover USER@ADDRESS... --host-group manager\n"
    "  clusterctl node commission --host-group manager\n\n"
    "If you have a swarm already, take it over without a restart:\n"
    "  clusterctl cluster init\n"
    "  clusterctl cluster adopt USER@MANAGER";
constexpr const char* kProgramNotes =
    "Every command has its own --help. Name many nodes as a range: 'worker[1-3,7]'.\n\n"
    "Exit codes: 0 success, 1 job failed, 2 and 3 see plan, 64 usage error, 65 request\n"
    "refused, 69 daemon unreachable, 70 internal error, 74 output could not be written,\n"
    "77 not authorised, 130 detached (the job keeps running). health has its own.";

struct CommandGroup {
  std::string_view parent, title, commands;
};
// The help lists a parent's commands in this order, and only those that are named here. A parent
// without a row has one list of all its commands.
constexpr CommandGroup kCommandGroups[] = {
    {"clusterctl", "Common commands", "status node job service workload ui"},
    {"clusterctl", "Set up a cluster", "cluster discover global docker-context bmc"},
    {"clusterctl", "Describe it in files", "inventory plan apply revision"},
    {"clusterctl", "Watch it", "health manager events audit notification"},
    {"clusterctl", "Look after the controller", "controller backup restore context"},
    {"clusterctl", "Other commands", "version bug-report completion"},
    {"node", "Common commands",
     "ls inspect commission update patch reboot maintenance decommission"},
    {"node", "Add machines", "add accept reject check"},
    {"node", "Move workloads", "drain pause activate"},
    {"node", "Change roles, replace and remove", "promote demote replace release rm"},
    {"node", "Examine and repair", "get verify history disk prune unlock release-address"},
    {"node", "Hardware", "power locate confirm-hardware"},
    {"node", "Edit a node's record", "label allocate move rename forget-hostkey"},
    {"cluster", "Set up", "init adopt join leave info update"},
    {"cluster", "Operate", "patch-policy shutdown start token rotate"},
    {"cluster", "Back up and recover", "backup backups backup-policy recover"},
};

Json command_groups_of(const Json& parent) {
  Json out = Json::array();
  for (const CommandGroup& group : kCommandGroups) {
    if (group.parent == parent["name"].get_ref<const std::string&>())
      out.push_back({{"title", group.title}, {"commands", split(group.commands, ' ')}});
  }
  if (!out.empty()) return out;
  Json names = Json::array();
  for (const Json& command : parent["commands"]) names.push_back(command["name"]);
  out.push_back({{"title", "Subcommands"}, {"commands", std::move(names)}});
  return out;
}

Json table_entry(std::string_view name, std::string_view summary, std::string_view details,
                 const std::vector<std::string>& aliases, const Options& options) {
  Json out{{"name", name},
           {"summary", summary},
           {"details", details},
           {"aliases", aliases},
           {"options", Json::array()},
           {"commands", Json::array()},
           {"groups", Json::array()},
           {"notes", ""}};
  for (const OptionSpec& spec : options.all()) {
    out["options"].push_back({{"names", spec.names},
                              {"value", spec.value},
                              {"help", spec.help},
                              {"required", spec.required},
                              {"many", spec.many}});
  }
  return out;
}

Json table_entry(Command& command) {
  Options options;
  command.options(options);
  return table_entry(command.name, command.summary, command.details, command.aliases, options);
}

Json table_entry(const Noun& noun) {
  Options options;
  if (noun.default_command) noun.default_command->options(options);
  Json out =
      table_entry(noun.name, noun.summary,
                  noun.default_command ? noun.default_command->details : "", noun.aliases, options);
  for (const CommandPtr& command : noun.commands) out["commands"].push_back(table_entry(*command));
  out["groups"] = command_groups_of(out);
  return out;
}

}  // namespace

Json command_table(const Tree& tree, const Options& common_options) {
  Json out = table_entry("clusterctl", kProgramSummary, kProgramDetails, {}, common_options);
  for (const Noun& noun : tree.nouns) out["commands"].push_back(table_entry(noun));
  for (const CommandPtr& command : tree.commands) out["commands"].push_back(table_entry(*command));
  out["groups"] = command_groups_of(out);
  out["notes"] = kProgramNotes;
  return out;
}

}  // namespace clusterctl::cli
