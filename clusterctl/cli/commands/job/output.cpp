#include "cli/commands/job/output.h"

#include <algorithm>
#include <set>

#include "base/strings.h"
#include "cli/text.h"
#include "cli/views/job_summary.h"
#include "cli/views/outlook_view.h"
#include "cli/views/plan_view.h"
#include "cli/views/remarks.h"

namespace clusterctl::cli {
namespace {

Viewport viewport_on_terminal(const Session& session) {
  constexpr int kLeastHeight = 24;
  const bool verbose = is_verbose(session);
  const auto rows = static_cast<size_t>(std::max(session.terminal.height(), kLeastHeight) - 2);
  return {session.terminal.width(), verbose ? 0 : rows, true, verbose, session.color};
}

}  // namespace

bool is_verbose(const Session& session) {
  return session.format == Format::kWide;
}

Viewport viewport_of(const Session& session) {
  const int width = session.terminal.table_width();
  // COLUMNS gives a width to redirected output too, and a dumb terminal cannot redraw.
  if (session.terminal.can_redraw() || (width > 0 && !session.env.contains("COLUMNS")))
    return viewport_on_terminal(session);
  return {.width = width, .verbose = is_verbose(session)};
}

Viewport viewport_of_question(const Session& session) {
  return viewport_on_terminal(session);
}

bool confirm_plan(Session& session, const Json& plan, const std::string& question) {
  constexpr int kAnswerColumns = 10;  // for " [y/N] yes"
  const Viewport viewport = viewport_of_question(session);
  const Lines asked = wrap_text("", question, {viewport.width - kAnswerColumns});
  session.terminal.err(plan_text(plan, viewport.without(asked.size()), true));
  return session.terminal.confirm(join(asked, "\n"));
}

std::unexpected<Error> refuse_with_plan(Session& session, const Error& refusal) {
  constexpr size_t kRefusalRows = 5;
  const auto plan = parse_json_object(refusal.plan, "the plan");
  if (plan && !session.structured() && !session.names_only())
    session.terminal.out(plan_text(*plan, viewport_of(session).without(kRefusalRows)));
  return fail(refusal);
}

void show_job_outlook(Session& session, const Json& job) {
  if (session.quiet) return;
  const Viewport viewport = viewport_of(session).for_nodes(field(job, "nodes").size());
  session.terminal.err(outlook_text(field(job, "services"), viewport));
}

size_t show_job_warnings(Session& session, const Json& job, const Json& told) {
  constexpr size_t kWarningRows = 6;
  if (session.quiet) return 0;
  std::set<std::string> known;
  for (const Json& warning : told) known.insert(dump_json(warning));
  Json news = Json::array();
  for (const Json& warning : current_warnings(job)) {
    if (!known.contains(dump_json(warning))) news.push_back(warning);
  }
  Viewport viewport = viewport_of(session).for_nodes(field(job, "nodes").size());
  viewport.rows = std::min(viewport.rows, kWarningRows);
  FittedText out(viewport);
  add_warnings(out, news);
  const std::string lines = out.str("clusterctl job inspect " + text(job, "id") + " --verbose");
  session.terminal.err(lines);
  return viewport.rows_of(lines);
}

}  // namespace clusterctl::cli
