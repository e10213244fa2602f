// The command `bug-report`, which writes what a maintainer needs into one archive.
#include <format>

#include "backup/archive.h"
#include "base/strings.h"
#include "base/time.h"
#include "cli/commands/bug_report_parts.h"
#include "cli/machine/controller_files.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

constexpr const char* kReportNotice =
    "Secrets are left out, but the report holds names, addresses, labels, serial numbers and "
    "logs. Read it before you pass it on.";

const char* notice_of(const BugReport& report) {
  if (report.knows_variables) return kReportNotice;
  return "The variables could not be read, so a message may still quote a secret. The report also "
         "holds names, addresses, labels and serial numbers. Read it before you pass it on.";
}

// Returns a name such as "clusterctl-report-20261229-204508.tar".
std::string report_name(Time now) {
  std::string time = format_time(now).substr(0, 19);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return std::format("clusterctl-report-{}-{}.tar", time.substr(0, 8), time.substr(9));
}

std::vector<std::string> missing_lines(const BugReport& report) {
  std::vector<std::string> out;
  for (const auto& [cause, names] : report.missing)
    out.push_back(std::format("missing: {}: {}", join(names, ", "), clean(cause)));
  return out;
}

std::string report_readme(const BugReport& report, Time now) {
  std::string out = std::format(
      "clusterctl bug-report made this at {}.\n{}\n\n"
      "*** stands for a hidden value. system.json, configuration.json and journal.txt\n"
      "are those of the machine on which the command ran. nodes.txt lists the nodes,\n"
      "and nodes.json has the records of some, those with trouble first.\n\n",
      format_time(now), notice_of(report));
  for (const std::string& line : missing_lines(report)) out += line + "\n";
  return out;
}

Status write_report(const fs::path& file, const BugReport& report, Time now) {
  auto archive = backup::ArchiveWriter::create(file, now);
  if (!archive) return fail(archive.error());
  Status done = archive->add("clusterctl-report/README", report_readme(report, now));
  for (const auto& [name, content] : report.files) {
    if (done) done = archive->add("clusterctl-report/" + name, content);
  }
  if (done) done = archive->finish();
  if (std::error_code ignored; !done) fs::remove(file, ignored);
  return done;
}

class BugReportCommand final : public Command {
 public:
  BugReportCommand() : Command("bug-report", "Collect a bug report in one file, without secrets") {
    details = std::format(
        "The tar archive has the versions, status, health, nodes, controllers, the latest jobs "
        "and\n"
        "events, and the logs of the last five jobs that failed. On the controller, as root, it\n"
        "also gets the configuration and the daemon's journal. What cannot be read is listed as\n"
        "missing, so it also works while the daemon is down.\n\n{}",
        kReportNotice);
  }

  void options(Options& o) override {
    o.argument("FILE", file_,
               "the archive to write, which must not exist; default: clusterctl-report-TIME.tar",
               false);
    o.value("--config", "FILE", config_,
            std::format("the daemon's configuration file; default: {}", kDefaultConfig));
  }

  Result<int> run(Session& session) override {
    const Time now = session.today();
    if (file_.empty()) file_ = report_name(now);
    if (auto ok = check_file(); !ok) return fail(ok.error());
    const BugReport report = collect_bug_report(session, config_);
    if (auto ok = write_report(file_, report, now); !ok) {
      ok.error().hint = "name a file in a folder that you can write to, on a disk with free space";
      return fail(ok.error());
    }
    if (session.structured()) {
      session.data(
          {{"file", file_}, {"missing", missing_lines(report)}, {"notice", notice_of(report)}});
      return kExitOk;
    }
    for (const std::string& line : missing_lines(report)) session.note(line);
    session.line(session.names_only() ? clean(file_) : "wrote " + clean(file_));
    if (!session.names_only()) session.line(notice_of(report));
    return kExitOk;
  }

 private:
  Status check_file() const {
    if (!file_.ends_with(".tar")) {
      return fail(Code::kInvalid, "usage",
                  std::format("\"{}\" is not the name of a tar archive", one_line(file_)),
                  "give a name that ends in .tar, or none");
    }
    if (std::error_code ec; fs::exists(fs::symlink_status(file_, ec)))
      return fail(Code::kConflict, "exists", one_line(file_) + " exists", "give another name");
    return {};
  }

  std::string file_, config_ = kDefaultConfig;
};

}  // namespace

CommandPtr make_bug_report() {
  return std::make_unique<BugReportCommand>();
}

}  // namespace clusterctl::cli
