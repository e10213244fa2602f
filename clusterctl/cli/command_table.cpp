#include "cli/command_table.h"

namespace clusterctl::cli {
namespace {

Json table_entry(std::string_view name, std::string_view summary, std::string_view details,
                 const std::vector<std::string>& aliases, const Options& options) {
  Json out{{"name", name},       {"summary", summary},       {"details", details},
           {"aliases", aliases}, {"options", Json::array()}, {"commands", Json::array()}};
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
  return out;
}

}  // namespace

Json command_table(const Tree& tree, const Options& common_options) {
  Json out = table_entry("clusterctl", kProgramSummary, kProgramDetails, {}, common_options);
  for (const Noun& noun : tree.nouns) out["commands"].push_back(table_entry(noun));
  for (const CommandPtr& command : tree.commands) out["commands"].push_back(table_entry(*command));
  return out;
}

}  // namespace clusterctl::cli
