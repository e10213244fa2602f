#include <algorithm>
#include <format>

#include "base/plain_names.h"
#include "base/strings.h"
#include "base/value_marks.h"
#include "cli/command.h"
#include "cli/commands/change_preview.h"
#include "cli/commands/removals.h"
#include "cli/commands/vars.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

Table table_of(const Json& vars) {
  Table table({"NAME", "VALUE"}, {.free_text = "VALUE"});
  if (vars.is_object()) {
    for (const auto& [name, value] : vars.items()) table.add({name, dump_json(value)});
  }
  return table;
}

// A cluster with UCP keeps the names that its vendor's role has.
Json with_plain_names(const Json& vars) {
  if (text(vars, "scheduler_provider") == "ucp-swarm") return vars;
  Json out = Json::object();
  for (const auto& [name, value] : vars.items()) {
    const std::string plain = plain_name(NameOf::kVariable, name);
    out[vars.contains(plain) ? name : plain] = value;
  }
  return out;
}

class GlobalGet final : public Command {
 public:
  GlobalGet() : Command("get", "Show the global variables") {
    aliases = {"ls", "list"};
    details =
        "Values are shown as JSON, and secrets as {\"secret\": \"NAME\"}.\n"
        "Precedence, from lowest to highest: role default, global, host group, node, job (-e).";
  }
  void options(Options& o) override { o.arguments("NAMES", names_, "show only these variables"); }
  Result<int> run(Session& session) override {
    auto answer = session.get("/v1/globals");
    if (!answer) return fail(answer.error());
    Json vars = field(*answer, "vars");
    if (!names_.empty()) {
      Json some = Json::object();
      for (const std::string& name : names_) {
        const std::string stored =
            vars.contains(name) ? name : stored_name(NameOf::kVariable, name);
        if (!vars.is_object() || !vars.contains(stored)) {
          return fail(Code::kNotFound, "no_variable",
                      std::format("no global variable \"{}\" is set", one_line(name)));
        }
        some[name] = vars[stored];
      }
      vars = std::move(some);
    }
    if (session.structured()) {
      session.data(vars);
    } else if (session.names_only()) {
      for (const auto& [name, value] : vars.items()) session.line(clean(name));
    } else {
      if (names_.empty() && session.view_width() > 0) vars = with_plain_names(vars);
      session.terminal.out(table_of(vars).render(session.view_width()));
    }
    return kExitOk;
  }

 private:
  std::vector<std::string> names_;
};

class GlobalSet final : public Command {
 public:
  GlobalSet() : Command("set", "Set or remove global variables") {
    details =
        "Running jobs keep the values they started with.\n\n"
        "Examples:\n"
        "  clusterctl global set service_vip=10.0.0.100 old_name-\n"
        "  clusterctl global set -e @globals.yml --replace";
  }
  void options(Options& o) override {
    o.arguments("VARIABLES", assignments_,
                "k=v sets a variable (v is JSON or text), k- removes it");
    o.list("-e,--extra-vars", "VARS", extra_vars_,
           "as in Ansible: name=value, a JSON object, or @FILE in YAML or JSON");
    o.flag("--merge", merge_, "change only the variables given (default)");
    o.flag("--replace", replace_, "also remove the variables that are not given, except secrets");
    o.flag("--clear", clear_, "remove all variables except secrets, which only k- removes");
    o.flag("--plan", plan_, "show what would change without changing it");
  }
  Result<int> run(Session& session) override {
    if (merge_ + replace_ + clear_ > 1)
      return usage("--merge, --replace and --clear exclude each other");
    const bool given = !assignments_.empty() || !extra_vars_.empty();
    if (clear_ && given) return usage("--clear takes no variables");
    if (!clear_ && !given)
      return usage("no variables given: nothing was changed",
                   "k=v, -e JSON, -e @FILE; --clear removes all");
    auto vars = read_extra_vars(session, extra_vars_);
    if (!vars) return fail(vars.error());
    auto more = parse_assignments(assignments_, !replace_);
    if (!more) return fail(more.error());
    for (const auto& [key, value] : more->items()) (*vars)[key] = value;
    if (vars->empty() && !clear_)
      return usage("no variables given: nothing was changed",
                   "k=v, -e JSON, -e @FILE; --clear removes all");
    warn_of_dashed_values(session, assignments_);
    const std::string summary = summary_of(session, *vars);
    if (plan_) return show_plan(session, std::move(*vars));
    // The daemon merges by name and replaces each given value as a whole.
    const char* method = replace_ || clear_ ? "PUT" : "PATCH";
    auto answer = session.call(method, "/v1/globals", {{"vars", *vars}});
    if (!answer) return fail(answer.error());
    session.warnings(*answer);
    if (session.structured()) {
      session.data(field(*answer, "vars"));
    } else if (!session.quiet) {
      session.line(summary + kept_secrets(*vars, field(*answer, "vars")));
      const auto drifted = static_cast<size_t>(number(field(*answer, "drifted")));
      session.next(drifted == 0
                       ? "clusterctl global get shows all; nodes get them with their next job"
                       : std::format("{} in service now {} from what was applied: clusterctl node "
                                     "update --plan previews the update",
                                     count(drifted, "node"), drifted == 1 ? "differs" : "differ"));
    }
    return kExitOk;
  }

 private:
  std::string kept_secrets(const Json& given, const Json& after) const {
    std::vector<std::string> names;
    for (const auto& [name, value] : after.items()) {
      if ((replace_ || clear_) && !given.contains(name) && holds_mark(value, "secret"))
        names.push_back(clean(name));
    }
    if (names.empty()) return "";
    return std::format(", except the secrets {}, which only NAME- removes", join(names, ", "));
  }

  // Says what the change does, and warns about names that it cannot remove.
  std::string summary_of(Session& session, const Json& vars) const {
    if (clear_) return "all global variables removed";
    if (replace_) return count(vars.size(), "global variable") + " set, all others removed";
    auto removed = static_cast<size_t>(std::count(vars.begin(), vars.end(), Json()));
    const size_t set = vars.size() - removed;
    if (removed == 0) return count(set, "global variable") + " set";
    if (const auto now = session.get("/v1/globals")) {
      std::vector<std::string> names;
      for (const auto& variable : field(*now, "vars").items()) {
        names.push_back(variable.key());
        const std::string plain = plain_name(NameOf::kVariable, variable.key());
        if (plain != variable.key()) names.push_back(plain);
      }
      removed -= warn_of_idle_removals(session, vars, names, "global variable");
    }
    if (set == 0)
      return removed == 0 ? "nothing changed" : count(removed, "global variable") + " removed";
    return std::format("{} set{}", count(set, "global variable"),
                       removed == 0 ? "" : std::format(", {} removed", removed));
  }

  Result<int> show_plan(Session& session, Json vars) const {
    if (replace_ || clear_) {  // remove the variables that were not given
      auto now = session.get("/v1/globals");
      if (!now) return fail(now.error());
      for (const auto& [name, value] : field(*now, "vars").items())
        if (!vars.contains(name) && !holds_mark(value, "secret")) vars[name] = nullptr;
    }
    return show_changes(session, {{"globals", std::move(vars)}});
  }

  static std::unexpected<Error> usage(std::string message, std::string hint = "") {
    return fail(Code::kInvalid, "usage", std::move(message), std::move(hint));
  }

  std::vector<std::string> assignments_, extra_vars_;
  bool merge_ = false, replace_ = false, clear_ = false, plan_ = false;
};

}  // namespace

Noun global_noun() {
  Noun noun{"global", "Manage the Ansible variables shared by all nodes", {"globals"}, {}, nullptr};
  noun.commands.push_back(std::make_unique<GlobalGet>());
  noun.commands.push_back(std::make_unique<GlobalSet>());
  return noun;
}

}  // namespace clusterctl::cli
