// The Command interface, its option declarations, and the tree of all commands.
// Options are data, so parsing, help and shell completion share one definition, and only parser.cpp
// depends on CLI11. Single-threaded.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::cli {

struct Session;

struct OptionSpec {
  std::string names;  // "-g,--host-group", or an upper-case positional such as "NAMES"
  std::string value;  // placeholder for the value; empty for a flag
  std::string help;
  std::vector<std::string> choices;
  bool required = false;
  bool many = false;
  std::function<Status(const std::vector<std::string>&)> set;  // receives the parsed values
  std::vector<std::string> suggestions{};  // offered by completion, but not enforced
  bool positional() const { return !names.contains('-'); }
};

// Collects a command's options; the targets are members of the command.
class Options {
 public:
  void flag(std::string names, bool& target, std::string help);
  OptionSpec& value(std::string names, std::string placeholder, std::string& target,
                    std::string help);
  void number(std::string names, std::string placeholder, std::optional<int64_t>& target,
              std::string help);
  // Adds a repeatable option. With `commas`, "a,b" counts as two values.
  OptionSpec& list(std::string names, std::string placeholder, std::vector<std::string>& target,
                   std::string help, bool commas = false);
  OptionSpec& argument(std::string name, std::string& target, std::string help,
                       bool required = true);
  OptionSpec& arguments(std::string name, std::vector<std::string>& target, std::string help,
                        bool required = false);

  const std::vector<OptionSpec>& all() const { return specs_; }

 private:
  OptionSpec& add(OptionSpec spec);
  std::vector<OptionSpec> specs_;
};

// The output and exit code that a command gives in place of the usual error.
struct FailureOutput {
  std::string text;
  Json document;  // for -o json and -o yaml
  int exit_code = 0;
};

class Command {
 public:
  Command(std::string name, std::string summary)
      : name(std::move(name)), summary(std::move(summary)) {}
  virtual ~Command() = default;
  Command(const Command&) = delete;
  Command& operator=(const Command&) = delete;

  virtual void options(Options&) {}
  // Returns the exit code. The caller prints an error and maps its Code to an exit code.
  virtual Result<int> run(Session& session) = 0;
  // Lets a command report errors in its own way, including those that keep run() from starting.
  virtual std::optional<FailureOutput> failure_output(const Error&, bool /*color*/) const {
    return std::nullopt;
  }

  std::string name;
  std::string summary;
  std::string details;  // text that --help prints before the options
  std::vector<std::string> aliases;
  bool needs_server = true;
};
using CommandPtr = std::unique_ptr<Command>;

// A group of commands for one kind of resource, such as "node" or "job".
struct Noun {
  std::string name;
  std::string summary;
  std::vector<std::string> aliases;
  std::vector<CommandPtr> commands;
  CommandPtr default_command;  // runs when no command follows; may be null
};

inline constexpr const char* kProgramSummary =
    "Commission and manage clusters of bare-metal machines with Ansible.";

struct Tree {
  std::vector<Noun> nouns;
  std::vector<CommandPtr> commands;  // top-level commands without a noun
};
Tree make_tree();

Noun node_noun();
Noun job_noun();
Noun global_noun();
Noun inventory_noun();
Noun revision_noun();
CommandPtr make_plan();
CommandPtr make_apply();
Noun manager_noun();
Noun service_noun();
Noun workload_noun();
Noun health_noun();
Noun notification_noun();
Noun audit_noun();
Noun cluster_noun();
Noun controller_noun();
Noun bmc_noun();
CommandPtr make_backup();
CommandPtr make_restore();
CommandPtr make_status();
CommandPtr make_ui();
CommandPtr make_docker_context();
CommandPtr make_version();
CommandPtr make_bug_report();
CommandPtr make_events();
CommandPtr make_completion();
Noun context_noun();

}  // namespace clusterctl::cli
