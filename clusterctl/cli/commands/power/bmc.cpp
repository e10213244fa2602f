// This file has the commands `bmc add`, `update`, `ls`, `rm` and `machines`.
#include <format>

#include "base/files.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "cli/cells.h"
#include "cli/commands/bulk.h"
#include "cli/commands/job/attach.h"
#include "cli/commands/job/kinds.h"
#include "cli/session.h"
#include "cli/table.h"
#include "cli/text.h"
#include "client/rest_client.h"

namespace clusterctl::cli {
namespace {

std::string bmc_path(const std::string& name) {
  return "/v1/bmcs/" + client::escape(name);
}

// A user may give the secret in place of its file, so an error does not repeat the name.
Result<std::string> read_bmc_file(const std::string& file, std::string_view option) {
  constexpr size_t kMostBytes = size_t{64} * 1024;
  const auto bytes = read_file(file == "-" ? "/dev/stdin" : file, kMostBytes);
  auto content = bytes ? decode_settings(*bytes, "the file") : bytes;
  if (content && !trim(*content).empty()) return content;
  return fail(Code::kInvalid, "usage",
              std::format("the file that {} names is empty or cannot be read as text", option),
              "give a readable file in UTF-8");
}

class BmcSettingsCommand : public Command {
 public:
  using Command::Command;

 protected:
  void settings(Options& o) {
    o.value("--user", "USER", user_, "the account on the BMC");
    o.value("--password", "@FILE", password_,
            "the file whose first line is the password, or - for standard input; default: ask on "
            "the terminal");
    o.value("--fingerprint", "SHA256", fingerprint_, "trust only the certificate with this digest");
    o.value("--bmc-ca", "FILE", ca_file_, "trust the certificates that this authority has signed");
    o.flag("--old-tls", old_tls_, "also accept TLS 1.0 and 1.1, and old ciphers");
    o.number("--cipher-suite", "N", cipher_suite_, "for IPMI: the cipher suite; default: 3");
    o.flag("--detach", detach_, "do not wait for the scan");
  }

  // Sends the settings, and follows the scan that the daemon has queued.
  Result<int> send(Session& session, const char* method, const std::string& path, Json body) const {
    if (auto ok = add_settings(body); !ok) return fail(ok.error());
    auto bmc = session.call(method, path, body);
    if (!bmc && bmc.error().reason == "needs_password" && session.terminal.can_ask()) {
      body["password"] = session.terminal.ask("Password of the BMC: ", true);
      bmc = session.call(method, path, body);
    }
    if (!bmc) return fail(bmc.error());
    const std::string job = text(*bmc, "job");
    if (!session.structured() && !session.names_only())
      session.line(std::format("{} is saved with the URL {}", name_, text(*bmc, "url")));
    if (!detach_) return attach(session, job);
    if (session.structured()) session.data(*bmc);
    if (session.names_only()) session.line(job);
    session.next("clusterctl job wait " + job);
    return kExitOk;
  }

  std::string name_, url_;
  bool old_tls_ = false;

 private:
  Status add_settings(Json& body) const {
    if (!url_.empty()) body["url"] = url_;
    if (!user_.empty()) body["user"] = user_;
    if (!fingerprint_.empty()) body["fingerprint"] = fingerprint_;
    if (old_tls_) body["old_tls"] = true;
    if (cipher_suite_) body["cipher_suite"] = *cipher_suite_;
    if (!ca_file_.empty()) {
      const auto ca = read_bmc_file(ca_file_, "--bmc-ca");
      if (!ca) return fail(ca.error());
      body["ca"] = *ca;
    }
    if (password_ == "-" || password_.starts_with('@')) {
      const auto lines = read_bmc_file(password_.substr(password_ == "-" ? 0 : 1), "--password");
      if (!lines) return fail(lines.error());
      body["password"] = lines->substr(0, lines->find('\n'));
    } else if (!password_.empty()) {
      return fail(Code::kInvalid, "usage",
                  "--password takes a file, because other users can read a command line",
                  "write --password @FILE, or --password - for standard input");
    }
    if (body.contains("name") && user_.empty())
      return fail(Code::kInvalid, "usage", "the BMC needs a user", "give it with --user USER");
    if (!body.empty()) return {};
    return fail(Code::kInvalid, "usage", "no setting is given", "clusterctl bmc update --help");
  }

  std::string user_, password_, fingerprint_, ca_file_;
  std::optional<int64_t> cipher_suite_;
  bool detach_ = false;
};

class BmcAdd final : public BmcSettingsCommand {
 public:
  BmcAdd() : BmcSettingsCommand("add", "Enter a UCS Manager or a BMC, and scan it") {
    details =
        "The scan lists its machines and matches them to nodes by serial number and UUID.\n"
        "Without --fingerprint or --bmc-ca it sends no password, and shows the fingerprint.\n\n"
        "Example:\n"
        "  clusterctl bmc add dom1 ucsm://10.0.9.5 --user ops --password @FILE";
  }
  void options(Options& o) override {
    o.argument("NAME", name_, "a name of your choice");
    o.argument("URL", url_, "ucsm://HOST, redfish://HOST or ipmi://HOST, with :PORT if needed");
    settings(o);
  }
  Result<int> run(Session& session) override {
    return send(session, "POST", "/v1/bmcs", {{"name", name_}});
  }
};

class BmcUpdate final : public BmcSettingsCommand {
 public:
  BmcUpdate() : BmcSettingsCommand("update", "Change the settings of a BMC, and scan it") {
    details =
        "Another URL, certificate, authority or encryption needs the password again, so that\n"
        "nobody can send the stored one elsewhere.";
  }
  void options(Options& o) override {
    o.argument("NAME", name_, "the name of the BMC");
    o.value("--url", "URL", url_, "ucsm://HOST, redfish://HOST or ipmi://HOST");
    settings(o);
    o.flag("--no-old-tls", no_old_tls_, "take --old-tls back");
  }
  Result<int> run(Session& session) override {
    if (old_tls_ && no_old_tls_)
      return fail(Code::kInvalid, "usage", "--old-tls and --no-old-tls exclude each other");
    return send(session, "PATCH", bmc_path(name_),
                no_old_tls_ ? Json{{"old_tls", false}} : Json::object());
  }

 private:
  bool no_old_tls_ = false;
};

// Prints the list `key` of a route, whose items `add` turns into rows.
Result<int> list_hardware(Session& session, const std::string& key, const char* name, Table table,
                          void (*add)(Table&, const Json&, Time)) {
  const auto items = session.get_all("/v1/" + key, {}, key);
  if (!items) return fail(items.error());
  if (session.structured()) {
    session.data({{key, *items}});
    return kExitOk;
  }
  for (const Json& item : *items)
    session.names_only() ? session.line(text(item, name)) : add(table, item, session.today());
  if (!session.names_only()) session.terminal.out(session.rendered(table));
  if (items->empty()) session.next("clusterctl bmc add enters a BMC and scans it");
  return kExitOk;
}

class BmcLs final : public Command {
 public:
  BmcLs() : Command("ls", "List the BMCs and the results of their last scans") {
    aliases = {"list"};
  }
  Result<int> run(Session& session) override {
    Table table({"NAME", "URL", "USER", "STATE", "MACHINES", "SCANNED", "PROBLEM"},
                {.give_way = {"USER"}, .free_text = "PROBLEM", .sorted_by = "NAME"});
    return list_hardware(session, "bmcs", "name", std::move(table), add_row);
  }

 private:
  static void add_row(Table& table, const Json& bmc, Time now) {
    table.add_cells({text(bmc, "name"), text(bmc, "url"), text(bmc, "user"), text(bmc, "state"),
                     text(bmc, "machines"), time_cell(field(bmc, "scanned"), now),
                     text(field(bmc, "failure"), "message")});
  }
};

class BmcMachines final : public Command {
 public:
  BmcMachines() : Command("machines", "List the machines of the last scans, with their nodes") {
    details = "Machines without a node are listed too. -o json has the faults and MAC addresses.";
  }
  Result<int> run(Session& session) override {
    Table table({"SERIAL", "MODEL", "BMC", "CHASSIS", "SLOT", "PROFILE", "POWER", "FAULTS", "NODE",
                 "SEEN", "DOUBT"},
                {.give_way = {"PROFILE", "MODEL", "SEEN"}, .free_text = "DOUBT"});
    return list_hardware(session, "machines", "serial", std::move(table), add_row);
  }

 private:
  static void add_row(Table& table, const Json& m, Time now) {
    table.add_cells({text(m, "serial"), text(m, "model"), text(m, "bmc"), text(m, "chassis"),
                     text(m, "slot"), text(m, "profile"), text(m, "power"),
                     std::to_string(field(m, "faults").size()), text(m, "node"),
                     time_cell(field(m, "seen"), now), text(m, "doubt")});
  }
};

class BmcRm final : public Command {
 public:
  BmcRm() : Command("rm", "Forget BMCs with their passwords and machines") {
    aliases = {"remove"};
    details = "The nodes stay as they are, but can no longer be switched.";
  }
  void options(Options& o) override { o.arguments("NAMES", names_, "the names of the BMCs", true); }
  Result<int> run(Session& session) override {
    const auto bmcs =
        look_up_all(names_, [&](const std::string& name) { return session.get(bmc_path(name)); });
    if (!bmcs) return fail(bmcs.error());
    BulkResult results(session);
    for (const Json& bmc : *bmcs) {
      const std::string known = text(bmc, "name");
      const auto done = session.call("DELETE", bmc_path(known), nullptr);
      done ? results.did(known) : results.refused(done.error());
      if (done && !session.quiet && !session.structured()) session.line(known + " is removed");
    }
    return results.end();
  }

 private:
  std::vector<std::string> names_;
};

}  // namespace

Noun bmc_noun() {
  Noun noun{"bmc", "Manage UCS Managers and BMCs, and list their machines", {"bmcs"}, {}, nullptr};
  noun.commands.push_back(std::make_unique<BmcAdd>());
  noun.commands.push_back(std::make_unique<BmcLs>());
  noun.commands.push_back(std::make_unique<BmcUpdate>());
  noun.commands.push_back(std::make_unique<BmcRm>());
  add_job_commands(noun);
  noun.commands.push_back(std::make_unique<BmcMachines>());
  return noun;
}

}  // namespace clusterctl::cli
