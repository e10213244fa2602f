
#include "cli/cells.h"
#include "cli/commands/node/commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

class NodeHistory final : public Command {
 public:
  NodeHistory() : Command("history", "Show a node's history, newest first") {
    details =
        "Lists changes of state, conditions and spec, and job results, with who caused each and\n"
        "why. The last 100 entries are kept for up to a year and are deleted with the node. For\n"
        "the details of a job, run clusterctl job inspect JOB.";
  }
  void options(Options& o) override {
    o.argument("NAME", name_, "name or id of the node");
    o.number("--limit", "N", limit_, "show at most this many entries");
  }
  Result<int> run(Session& session) override {
    Query query;
    if (limit_) query.emplace_back("limit", std::to_string(*limit_));
    auto answer = session.get("/v1/nodes/" + client::escape(name_) + "/history", query);
    if (!answer) return fail(answer.error());
    const Json& entries = field(*answer, "history");
    if (session.structured()) {
      session.data(entries);
      return kExitOk;
    }
    Table table(
        {"TIME", "WHAT", "BY", "JOB", "REASON"},
        {.give_way = {"REASON", "BY", "JOB"}, .kept_below = {"REASON"}, .free_text = "WHAT"});
    const Time now = session.today();
    std::string told;  // A terminal shows the reason of a job once, not with each of its entries.
    for (const Json& e : entries) {
      const std::string job = text(e, "job"), reason = text(e, "reason");
      const bool repeats = !job.empty() && job == told;
      if (!reason.empty()) told = job;
      table.add_cells({time_cell(field(e, "time"), now), event_message_cell(e),
                       caller_cell(text(e, "by")), job_id_cell(job),
                       TableCell(reason, repeats ? "" : reason)});
    }
    session.terminal.out(session.rendered(table));
    return kExitOk;
  }

 private:
  std::string name_;
  std::optional<int64_t> limit_;
};

}  // namespace

CommandPtr make_node_history() {
  return std::make_unique<NodeHistory>();
}

}  // namespace clusterctl::cli
