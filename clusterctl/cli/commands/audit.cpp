// The commands `audit` and `audit verify` list the audit and check its chain.
#include <format>

#include "base/strings.h"
#include "cli/cells.h"
#include "cli/command.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"

namespace clusterctl::cli {
namespace {

constexpr int64_t kDefaultRecords = 50;

// A token's name may have been given to another since, so its id stands beside it.
std::string audit_caller(const Json& record) {
  const std::string token = text(record, "token"), login = text(record, "login");
  const std::string more = token.empty() ? login : token;
  return text(record, "who") + (more.empty() ? "" : " (" + more + ")");
}

Table audit_table(const Json& records) {
  Table table({"NUMBER", "TIME", "WHO", "FROM", "ACT", "NODES", "OUTCOME", "JOB", "WHAT"},
              {.give_way = {"JOB", "NUMBER", "WHAT", "FROM", "NODES"},
               .kept_below = {"FROM", "NODES"},
               .free_text = "WHAT"});
  for (const Json& r : records) {
    std::vector<std::string> nodes;
    for (const Json& name : field(r, "nodes")) nodes.push_back(clean(plain_text(name)));
    const std::string reason = text(r, "reason"), time = short_time(field(r, "time"));
    const std::string what = text(r, "what"), why = reason.empty() ? "" : "; reason: " + reason;
    table.add_cells({text(r, "number"), TableCell(text(r, "time"), time.substr(0, 16)),
                     audit_caller(r), text(r, "from"), text(r, "act"),
                     TableCell(join(nodes, ","), ranges_up_to(nodes, 40)),
                     state_cell(text(r, "outcome")), job_id_cell(text(r, "job")),
                     TableCell(what + why, plain_sentence(what) + why)});
  }
  return table;
}

class AuditList final : public Command {
 public:
  AuditList(std::string word, std::string line) : Command(std::move(word), std::move(line)) {
    details =
        "The audit has each change, each job with its outcome, and refused attempts. It keeps\n"
        "them for 400 days, also after a node, job or token is gone. Times are in UTC.\n\n"
        "Examples:\n"
        "  clusterctl audit --node node7 --act decommission\n"
        "  clusterctl audit --who ann --since 7d\n"
        "  clusterctl audit --outcome refused\n"
        "  clusterctl audit --all --after 1200 -o json";
  }

  void options(Options& o) override {
    o.value("--node", "NAMES", filters_["node"], "only these nodes, also if they were removed");
    o.value("--who", "NAME", filters_["who"], "only this token's name or id, login or uid:NUMBER");
    o.value("--act", "ACT", filters_["act"], "only this kind of job or act, e.g. node-remove");
    o.value("--outcome", "OUTCOME", filters_["outcome"], "only this outcome").choices = {
        "done",      "queued",      "succeeded", "failed",
        "cancelled", "interrupted", "untouched", "refused"};
    o.value("--from", "ADDRESS", filters_["from"], "only this address, or socket");
    o.value("--job", "ID", filters_["job"], "only this job, also if it has expired");
    o.value("--since", "TIME", filters_["since"], "not before this age, day or time, e.g. 7d");
    o.value("--until", "TIME", filters_["until"], "not after this age, day or time");
    o.number("--after", "NUMBER", after_, "only records after this number, oldest first");
    o.number("--limit", "N", limit_, "show at most this many records; default: 50");
    o.flag("--all", all_, "show all records that match");
  }

  Result<int> run(Session& session) override {
    if (all_ && limit_)
      return fail(Code::kInvalid, "usage", "--all and --limit exclude each other", "give one");
    Query query;
    for (const auto& [key, value] : filters_) {
      if (!value.empty()) query.emplace_back(key, value);
    }
    if (after_) query.emplace_back("oldest_first", "true");
    if (after_.value_or(0) > 0) query.emplace_back("after", std::to_string(*after_));
    const auto answer = session.get_some("/v1/audit", query, "records",
                                         all_ ? INT64_MAX : limit_.value_or(kDefaultRecords));
    if (!answer) return fail(answer.error());
    const Json& records = field(*answer, "records");
    if (session.structured()) {
      session.data(records);
    } else if (session.names_only()) {
      for (const Json& record : records) session.line(text(record, "number"));
    } else if (records.empty()) {
      session.note("no record matches");
    } else {
      session.terminal.out(session.rendered(audit_table(records)));
    }
    if (!text(*answer, "next").empty()) session.note("there are more records; --all shows them");
    return kExitOk;
  }

 private:
  std::map<std::string, std::string> filters_;
  std::optional<int64_t> after_, limit_;
  bool all_ = false;
};

class AuditVerify final : public Command {
 public:
  AuditVerify() : Command("verify", "Check that no record was altered or removed") {
    details =
        "Each record holds the hash of the one before it. The command follows that chain, and\n"
        "exits with 1 if it is broken.\n\n"
        "Root on the controller can write a whole new chain. To notice that, keep the printed\n"
        "anchor on another machine and give it to a later check.";
  }

  void options(Options& o) override {
    o.value("--anchor", "NUMBER:HASH", anchor_, "also check that this record is still the same");
  }

  Result<int> run(Session& session) override {
    Query query;
    if (!anchor_.empty()) query.emplace_back("anchor", anchor_);
    const auto verdict = session.get("/v1/audit/verify", query);
    if (!verdict) return fail(verdict.error());
    const bool intact = field(*verdict, "intact") == true;
    if (session.structured()) session.data(*verdict);
    if (!intact) return broken(*verdict);
    if (session.structured()) return kExitOk;
    const std::string anchor = text(*verdict, "anchor");
    if (!session.names_only()) {
      session.line(
          std::format("the audit is intact: {}{}",
                      count(static_cast<size_t>(number(field(*verdict, "checked"))), "record"),
                      anchor.empty() ? "" : "; its anchor is"));
    }
    if (!anchor.empty()) session.terminal.out(anchor + "\n");
    return kExitOk;
  }

 private:
  static std::unexpected<Error> broken(const Json& verdict) {
    std::vector<std::string> faults;
    for (const Json& problem : field(verdict, "problems"))
      faults.push_back(text(problem, "message"));
    return fail(Code::kJobFailed, "audit_broken", "the audit is not intact: " + join(faults, "; "),
                "compare it with a copy or a backup, and see SECURITY.md");
  }

  std::string anchor_;
};

}  // namespace

Noun audit_noun() {
  Noun noun{"audit",
            "Show who did what, and verify the audit",
            {},
            {},
            std::make_unique<AuditList>("audit", "")};
  noun.commands.push_back(std::make_unique<AuditList>("ls", "Show who did what, newest first"));
  noun.commands.push_back(std::make_unique<AuditVerify>());
  return noun;
}

}  // namespace clusterctl::cli
