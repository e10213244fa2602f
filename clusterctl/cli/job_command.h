// The base of the commands that start a job on nodes: the options that several of them share, the
// request that comes of what was given, and the question before it is sent. One thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "cli/command.h"
#include "cli/job_kinds.h"

namespace clusterctl::cli {

// The details of a command that stays attached to its job, with what is special about it.
std::string attached(const std::string& details);

class JobCommand : public Command {
 public:
  JobCommand(const JobKind& kind, std::string summary)
      : Command(kind.command_name(), std::move(summary)), kind_name_(kind.name) {}
  // Shows the plan, or starts the job and stays attached.
  Result<int> run(Session& session) final;

 protected:
  // The kind of job (docs/rest.md).
  virtual std::string kind_name() const { return kind_name_; }
  // Reasons why the command line makes no request, found without asking the daemon.
  virtual Status check() const { return {}; }
  // True when a person has to agree first, and the question, with the nodes of the plan.
  virtual bool asks() const { return false; }
  virtual std::string question(const std::vector<std::string>&) const { return ""; }
  // Adds fields that are no plain copy of an option.
  virtual Status complete(Json&) const { return {}; }

  // Options whose value becomes a field of the request. What is not given is not sent.
  OptionSpec& value(Options& o, const std::string& field, std::string names, std::string holds,
                    std::string help);
  OptionSpec& list(Options& o, const std::string& field, std::string names, std::string holds,
                   std::string help);
  void flag(Options& o, const std::string& field, std::string names, std::string help);

  // The same option in several commands.
  void names(Options& o, std::string argument = "NAMES",
             std::string help = "names or ids of the nodes");
  void selector(Options& o);
  void capabilities(Options& o, std::string help);
  void keep_on_failure(Options& o, std::string help);
  void removal(Options& o);
  void max_unavailable(Options& o);
  void deadline(Options& o);
  void force(Options& o);
  void allow_outage(Options& o);
  void vars(Options& o);
  void reason(Options& o);
  void limits(Options& o);
  void ways(Options& o);    // how the command itself goes on: --plan, --detach, …
  void common(Options& o);  // the last four, which most commands end with

  const std::vector<std::string>& nodes() const;
  bool given(const std::string& field) const;  // of values and lists
  const std::string& given_value(const std::string& field) const;
  // Nodes are neither named nor selected by `fields`.
  bool means_nobody(const std::vector<std::string>& fields) const;

  static tl::unexpected<Error> usage(std::string message, std::string hint);

 private:
  void use_names(Session& session);
  Result<Json> request() const;
  Result<bool> confirm(Session& session, const Json& body) const;

  std::string kind_name_;
  // By field of the request.
  std::map<std::string, std::string> values_;
  std::map<std::string, std::vector<std::string>> lists_;
  std::map<std::string, bool> flags_;
  std::vector<std::string> extra_vars_, vars_;
  bool plan_ = false, detach_ = false, refuse_busy_ = false, yes_ = false;
};

// Work that goes through its nodes batch by batch and may drain them first.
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
