// The base classes of commands that start a job: shared options, request body and confirmation.
// Single-threaded.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "cli/command.h"
#include "cli/commands/job/kinds.h"

namespace clusterctl::cli {

// Returns `details` with the standard note on progress and Ctrl-C inserted before any examples.
std::string job_help(const std::string& details);

class JobCommand : public Command {
 public:
  JobCommand(const JobKind& kind, std::string summary)
      : Command(kind.command_name(), std::move(summary)), kind_name_(kind.name) {}
  // Shows the plan, or starts the job and stays attached.
  Result<int> run(Session& session) override;

 protected:
  static constexpr const char* kAllHelp = "select every commissioned node";

  // Returns the kind to request. A command that serves several kinds overrides this.
  virtual std::string kind_name() const { return kind_name_; }
  // Validates the arguments without contacting the daemon.
  virtual Status check() const { return {}; }
  // If asks() is true, the user must confirm question(), which receives the plan's nodes.
  virtual bool asks() const { return false; }
  virtual std::string question(const std::vector<std::string>& nodes) const;
  // Returns false if the job is harmless enough to start on all nodes without a confirmation.
  virtual bool asks_for_all() const { return true; }
  // Returns true if the job may drain, clean or restart nodes. The daemon then looks at them first.
  virtual bool looks() const { return flags_.count("accept_downtime") != 0; }
  // Adds request fields that are not plain copies of an option.
  virtual Status complete(Json&) const { return {}; }

  // These declare an option whose value becomes `field` of the request. Unset options are not sent.
  OptionSpec& value(Options& o, const std::string& field, std::string names,
                    std::string placeholder, std::string help);
  OptionSpec& list(Options& o, const std::string& field, std::string names, std::string placeholder,
                   std::string help);
  void flag(Options& o, const std::string& field, std::string names, std::string help);

  // These declare the options that several commands share.
  void names(Options& o, std::string argument = "NAMES",
             std::string help = "names or ids of the nodes");
  void selector(Options& o);
  void all(Options& o, std::string help = kAllHelp);
  // Names, a selector, --all, or a host group that only selects.
  void selection(Options& o, std::string all_help = kAllHelp);
  void capabilities(Options& o, std::string help);
  void machines_in_use(Options& o);  // --keep-existing and --wipe
  bool wipes() const;
  void keep_on_failure(Options& o, std::string help);
  void removal(Options& o);
  void max_unavailable(Options& o);
  void deadline(Options& o);  // also the other options of a drain
  void change_services(Options& o);
  void leave_data(Options& o);
  void copy_binds(Options& o);
  void canary(Options& o);
  void timing(Options& o);  // the end time, and the wait between batches
  void force(Options& o);
  void allow_outage(Options& o);
  void vars(Options& o);
  void reason(Options& o);
  void limits(Options& o);
  void run_modes(Options& o);  // --plan, --detach, --if-busy-refuse, --yes
  void common(Options& o);     // the four groups above; most commands end with them

  // Fails if the job needs a confirmation and there is no terminal.
  Status check_can_ask(const Session& session) const;
  Result<Json> request(Session& session) const;
  bool selects_all() const { return all_; }
  bool only_plans() const { return plan_; }
  const std::vector<std::string>& nodes() const;
  bool given(const std::string& field) const;  // for values and lists, not flags
  bool has_flag(const std::string& field) const { return flags_.at(field); }
  const std::string& given_value(const std::string& field) const;
  // Returns true if there are no names, no --all and none of the selecting `fields`.
  bool selects_no_nodes(const std::vector<std::string>& fields) const;

  static std::unexpected<Error> usage(std::string message, std::string hint);

 private:
  Status check_all() const;
  bool has_to_ask() const;
  void resolve_node_names(Session& session);
  bool confirm(Session& session, const Json& plan) const;

  std::string kind_name_;
  // Option values, keyed by request field.
  std::map<std::string, std::string> values_;
  std::map<std::string, std::vector<std::string>> lists_;
  std::map<std::string, bool> flags_;
  std::vector<std::string> extra_vars_, vars_;
  bool skip_drain_ = false;  // the --no-drain of removal()
  bool all_ = false, plan_ = false, detach_ = false, refuse_busy_ = false, yes_ = false;
};

// A job command that processes nodes in batches and may drain them first.
class RollingCommand : public JobCommand {
 public:
  using JobCommand::JobCommand;

 protected:
  void batches(Options& o);
  void draining(Options& o);
  Status complete(Json& body) const override;

 private:
  std::optional<int64_t> max_failures_;
  bool no_drain_ = false, drain_always_ = false;
};

}  // namespace clusterctl::cli
