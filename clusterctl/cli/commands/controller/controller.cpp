// The noun `controller`, and its commands ls, step-down, rm and disable.
#include <format>

#include "base/strings.h"
#include "cli/commands/controller/group.h"
#include "cli/text.h"
#include "cli/version_check.h"

namespace clusterctl::cli {
namespace {

constexpr std::chrono::minutes kDisableWait{5}, kElectionWait{2};

std::string controllers_route(const std::string& rest) {
  return std::format("{}/{}", kControllersPath, rest);
}

void warn_of_group(Session& session, const Json& group) {
  if (const std::string warning = group_warning(group); !warning.empty()) session.note(warning);
}

// Prints the group for a program, or the sentence for a person.
int show_group_change(Session& session, const Json& group, const std::string& name,
                      const std::string& sentence) {
  if (session.structured()) {
    session.data(group);
  } else {
    session.line(session.names_only() ? name : sentence);
  }
  return kExitOk;
}

class ControllerList final : public Command {
 public:
  ControllerList() : Command("ls", "List the controllers and show which one leads") {
    aliases = {"list"};
    details =
        "This also works on a standby, and without a majority.\n\n"
        "Roles:\n"
        "  leader   answers requests and runs the jobs\n"
        "  standby  takes over when the leader is lost\n"
        "  joining  is still copying the state, and has no vote yet\n"
        "  missing  gives no sign of life";
  }

  Result<int> run(Session& session) override {
    const auto group = session.get(kControllersPath);
    if (!group) return fail(group.error());
    if (session.structured()) {
      session.data(*group);
      return kExitOk;
    }
    Table table(
        {"NAME", "ROLE", "ADDRESS", "URL", "VERSION", "PLAYBOOKS", "PROBLEMS", "PACKAGE", "COMMIT"},
        {.give_way = {"URL", "PLAYBOOKS", "VERSION", "COMMIT"},
         .free_text = "PROBLEMS",
         .sorted_by = "NAME"});
    for (const Json& c : field(*group, "controllers")) {
      if (session.names_only()) session.line(text(c, "name"));
      const std::string role = text(c, "role"), playbooks = text(c, "playbooks");
      table.add_cells({text(c, "name"),
                       {role, role, role == "missing" ? StateTone::kBad : tone_of_state(role)},
                       text(c, "address"),
                       text(c, "url"),
                       text(c, "version"),
                       {playbooks, playbooks.substr(0, 8)},
                       join(texts(field(c, "problems")), "; "),
                       text(c, "package"),
                       text(c, "commit")});
    }
    if (session.names_only()) return kExitOk;
    if (!table.empty()) session.terminal.out(session.rendered(table));
    if (field(*group, "group") != true) {
      session.line("this is a single controller; clusterctl controller enable begins a group");
      if (const auto daemon = session.get("/v1/version"))
        session.line("it runs " + version_with_build(*daemon));
    }
    warn_of_group(session, *group);
    return kExitOk;
  }
};

class ControllerStepDown final : public Command {
 public:
  ControllerStepDown() : Command("step-down", "Hand the lead over to a standby") {
    details =
        "Run this on the leader before you reboot or stop it. The leader starts no further stage\n"
        "and waits for those that run. Then a standby takes over and goes on with the jobs.\n"
        "Ctrl-C ends only the waiting.";
  }

  Result<int> run(Session& session) override {
    const auto before = session.get(kControllersPath);
    if (!before) return fail(before.error());
    const std::string old = text(*before, "leader"), self = text(*before, "self");
    // Otherwise the machine that is about to be rebooted might become the leader.
    if (!old.empty() && self != old) {
      return show_group_change(session, *before, old,
                               std::format("{} stands by already, and {} leads", self, old));
    }
    const auto asked = session.call("POST", controllers_route("step-down"), Json::object());
    if (!asked) return fail(asked.error());
    tell_step(session, old + " hands over as soon as no stage of a job is running");
    const auto after = wait_for_successor(session, *before);
    if (!after) return fail(after.error());
    const std::string leader = text(*after, "leader");
    if (leader != old) return show_group_change(session, *after, leader, leader + " leads now");
    return fail(Code::kConflict, "no_successor", old + " still leads, because no standby took over",
                "clusterctl controller ls shows what they lack");
  }

 private:
  // Only the leader knows whether it still means to step down.
  static bool is_still_waiting(const Json& group, const Json& before) {
    if (field(group, "leader") != field(before, "leader")) return false;
    if (field(group, "self") == field(group, "leader"))
      return field(group, "stepping_down") == true;
    return field(group, "term") == field(before, "term");
  }

  // A stage may take hours, but an election may not.
  static Result<Json> wait_for_successor(Session& session, const Json& before) {
    const auto has_leader = [](const Json& group) { return !text(group, "leader").empty(); };
    for (;;) {
      auto group = wait_for_group(session, session.rest, kElectionWait, has_leader);
      if (!group || !is_still_waiting(*group, before)) return group;
      session.timer.sleep(std::chrono::milliseconds(250));
    }
  }
};

class ControllerRemove final : public Command {
 public:
  ControllerRemove() : Command("rm", "Remove a controller from the group") {
    aliases = {"remove"};
    details =
        "Run this on the leader. Remove a lost controller before its replacement joins. To remove\n"
        "the leader, let it step down first.\n\n"
        "The removed machine keeps its copy of the keys and secrets, so wipe it.\n\n"
        "Example:\n"
        "  clusterctl controller rm c3";
  }

  void options(Options& o) override {
    o.argument("NAME", name_, "name of the controller; see clusterctl controller ls");
    o.flag("-y,--yes", yes_, "do not ask for confirmation");
  }

  Result<int> run(Session& session) override {
    if (auto ok = confirm(session); !ok) return fail(ok.error());
    const auto removed = session.call("DELETE", controllers_route(client::escape(name_)), nullptr);
    if (!removed) return fail(removed.error());
    const Json group = session.get(kControllersPath).value_or(Json::object());
    show_group_change(session, group, name_,
                      name_ + " is removed; wipe its machine, which still holds the keys");
    warn_of_group(session, group);
    return kExitOk;
  }

 private:
  // Nothing is at stake with a controller that is gone or has no vote. The daemon refuses the
  // leader and unknown names.
  Status confirm(Session& session) const {
    if (yes_) return {};
    const auto group = session.get(kControllersPath);
    if (!group) return fail(group.error());
    if (text(controller_named(*group, name_), "role") != "standby") return {};
    if (!session.terminal.can_ask()) {
      return fail(Code::kInvalid, "usage",
                  name_ + " is a working standby, and there is no terminal to ask on",
                  "pass --yes to remove it");
    }
    if (session.terminal.confirm(name_ + " is a working standby. Remove it?")) return {};
    return fail(Code::kRefused, "declined", "nothing was done");
  }

  std::string name_;
  bool yes_ = false;
};

class ControllerDisable final : public Command {
 public:
  ControllerDisable() : Command("disable", "Go back to a single controller without etcd") {
    details =
        "Run this on the last controller, after clusterctl controller rm has removed the others.\n"
        "It moves the state back into SQLite and stops the controllers' etcd.\n\n"
        "If the majority is lost for good, run it with --force on a controller that is left. That\n"
        "one goes on alone with its copy of the state, which may lack the last changes. The\n"
        "others must stay off, or they could form a majority and work on the same nodes.\n\n"
        "Examples:\n"
        "  clusterctl controller disable\n"
        "  clusterctl controller disable --force";
  }

  void options(Options& o) override {
    o.flag("--force", force_, "go on alone although the other controllers cannot be asked");
    o.flag("--others-are-off", others_are_off_,
           "with --force: confirm without a question that the others are off for good");
  }

  Result<int> run(Session& session) override {
    if (others_are_off_ && !force_) {
      return fail(Code::kInvalid, "usage", "--others-are-off requires --force",
                  "clusterctl controller disable --help");
    }
    const auto before = session.get(kControllersPath);
    if (!before) return fail(before.error());
    // With a majority there is nothing to force, and so nothing to confirm.
    if (!others_are_off_ && field(*before, "majority") != false) force_ = false;
    if (auto ok = confirm(session, *before); !ok) return fail(ok.error());
    const auto asked = session.call("POST", controllers_route("disable"),
                                    force_ ? Json{{"force", true}} : Json::object());
    if (!asked) return fail(asked.error());
    tell_step(session, "moving the state back into SQLite");
    const auto after = wait_for_group(session, session.rest, kDisableWait, [](const Json& group) {
      return field(group, "group") == false;
    });
    if (!after) return fail(after.error());
    const std::string self = text(*before, "self");
    show_group_change(session, *after, self, self + " is a single controller again");
    if (force_) session.next("clusterctl job ls");
    return kExitOk;
  }

 private:
  Status confirm(Session& session, const Json& group) const {
    if (!force_ || others_are_off_) return {};
    if (!session.terminal.can_ask()) {
      return fail(Code::kInvalid, "usage",
                  "--force needs a confirmation and there is no terminal to ask on",
                  "make sure that the other controllers are off, then add --others-are-off");
    }
    std::vector<std::string> others;
    for (const Json& c : field(group, "controllers")) {
      if (field(c, "name") != field(group, "self")) others.push_back(text(c, "name"));
    }
    session.terminal.err(
        std::format("The other controllers{} must be off and must never start again with their "
                    "state. The last changes may be lost.\n",
                    others.empty() ? "" : " (" + join(others, ", ") + ")"));
    const std::string answer = session.terminal.ask("Type \"they are off\" to go on: ", false);
    if (lower(trim(answer)) == "they are off") return {};
    return fail(Code::kRefused, "declined",
                "the answer was not \"they are off\"; nothing was done");
  }

  bool force_ = false, others_are_off_ = false;
};

}  // namespace

Noun controller_noun() {
  Noun noun{
      "controller", "Run three controllers, so that one can be lost", {"controllers"}, {}, {}};
  noun.commands.push_back(make_controller_enable());
  noun.commands.push_back(make_controller_token());
  noun.commands.push_back(make_controller_join());
  noun.commands.push_back(std::make_unique<ControllerList>());
  noun.commands.push_back(std::make_unique<ControllerStepDown>());
  noun.commands.push_back(std::make_unique<ControllerRemove>());
  noun.commands.push_back(std::make_unique<ControllerDisable>());
  return noun;
}

}  // namespace clusterctl::cli
