#include "cli/commands/job/request.h"

#include <format>
#include <thread>

#include "base/ids.h"
#include "base/pause.h"
#include "base/strings.h"
#include "cli/commands/bulk.h"
#include "cli/commands/change_preview.h"
#include "cli/commands/job/attach.h"
#include "cli/commands/job/output.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"
#include "cli/views/plan_view.h"

namespace clusterctl::cli {
namespace {

constexpr int kTries = 5;

// A request with `look` waits for a survey of the nodes. A terminal is told so while that is slow.
Result<Json> send_job_request(Session& session, const Json& body,
                              const std::map<std::string, std::string>& headers = {}) {
  if (!body.contains("look") || session.quiet || session.terminal.error_width() == 0)
    return session.call("POST", "/v1/jobs", body, headers);
  const std::jthread teller([&session](const std::stop_token& answered) {
    constexpr std::chrono::seconds kPatience{5};
    if (pause_for(kPatience, answered))
      session.note("waiting for the nodes to say what this work would do; up to a minute");
  });
  return session.call("POST", "/v1/jobs", body, headers);
}

Json label_patch(const Json& labels) {
  return {{"spec", {{"labels", labels}}}};
}

// Checks that the plan's nodes can get the labels, and says in its title that they will.
Status add_labels_to_plan(Session& session, Json& plan, const Json& labels) {
  Json nodes = Json::array();
  for (const std::string& name : plan_nodes(plan)) {
    nodes.push_back(label_patch(labels));
    nodes.back()["name"] = name;
  }
  if (auto ok = plan_changes(session, {{"nodes", std::move(nodes)}}); !ok) return fail(ok.error());
  std::vector<std::string> words;
  for (const auto& [key, value] : labels.items()) words.push_back(key + "=" + text(value));
  if (plan.is_object())
    plan["title"] = std::format("{}, labelled {}", text(plan, "title"), join(words, ", "));
  return {};
}

// Labels the nodes of a request that the daemon would accept, and returns the request without the
// labels. It then names its nodes, because its selector may no longer match them.
Result<Json> label_nodes_of(Session& session, Json body) {
  Json quick = body;
  quick.erase("look");
  const auto plan = fetch_plan(session, std::move(quick));
  if (!plan) return fail(plan.error());
  if (!body.contains("nodes")) body["nodes"] = plan_nodes(*plan);
  const auto nodes = look_up_nodes(session, texts(body["nodes"]));
  if (!nodes) return fail(nodes.error());
  BulkResult labelled(session);
  for (const Json& node : *nodes) {
    const auto done = session.call("PATCH", "/v1/nodes/" + client::escape(text(node, "id")),
                                   label_patch(body["labels"]));
    done ? labelled.did(text(node, "name")) : labelled.refused(done.error());
    if (!done) break;
  }
  if (auto all = labelled.end(); !all) return fail(all.error());
  body.erase("labels");
  body.erase("selector");
  return body;
}

Result<Json> post_job(Session& session, const Json& body) {
  const std::map<std::string, std::string> headers{{"Idempotency-Key", random_hex(16)}};
  auto job = send_job_request(session, body, headers);
  for (int i = 1; i < kTries && !job && job.error().reason == "connection_lost"; ++i) {
    session.timer.sleep(std::chrono::milliseconds{500});
    job = send_job_request(session, body, headers);
  }
  return job;
}

Result<Json> label_and_post_job(Session& session, const Json& body) {
  const auto request = label_nodes_of(session, body);
  if (!request) return fail(request.error());
  auto job = post_job(session, *request);
  if (!job) job.error().message += "; the labels have been set";
  return job;
}

}  // namespace

Result<Json> fetch_plan(Session& session, Json body) {
  const Json labels = field(body, "labels");
  body.erase("labels");
  body["dry_run"] = true;
  auto answer = send_job_request(session, body);
  if (!answer) return answer;
  Json plan = field(*answer, "plan");
  if (labels.is_null()) return plan;
  if (auto ok = add_labels_to_plan(session, plan, labels); !ok) return fail(ok.error());
  return plan;
}

void bind_to_plan(Json& body, const Json& plan) {
  if (plan.contains("confirmation")) body["confirmation"] = plan["confirmation"];
}

Result<int> show_plan(Session& session, Json body) {
  auto plan = fetch_plan(session, std::move(body));
  if (!plan) return refuse_with_plan(session, plan.error());
  if (session.structured()) {
    session.data(*plan);
  } else if (session.names_only()) {
    for (const std::string& node : plan_nodes(*plan)) session.line(node);
  } else {
    session.terminal.out(plan_text(*plan, viewport_of(session).without(1)));
    session.next("nothing was done; run it again without --plan to proceed");
  }
  return kExitOk;
}

Result<int> start_job(Session& session, const Json& body, bool detach, const Json& told) {
  const auto job =
      body.contains("labels") ? label_and_post_job(session, body) : post_job(session, body);
  if (!job) return refuse_with_plan(session, job.error());
  if (!body.contains("confirmation")) show_job_outlook(session, *job);  // The plan has shown it.
  show_job_warnings(session, *job, told);
  const std::string id = text(*job, "id");
  if (!detach) return attach(session, id);
  if (session.structured()) {
    session.data(*job);
  } else {
    session.line(session.names_only()
                     ? id
                     : std::format("job {}: {}", id,
                                   plain_sentence(text(*job, "title"), session.view_width() > 0)));
    session.next(std::format("clusterctl job wait {}", id));
  }
  return kExitOk;
}

Result<Json> run_quietly(Session& session, const Json& body) {
  auto job = session.call("POST", "/v1/jobs", body);
  return job ? await_quietly(session, std::move(*job)) : job;
}

Result<Json> await_quietly(Session& session, Json job) {
  constexpr std::chrono::milliseconds kPoll(200);
  while (!text(job, "id").empty() && !is_final_state(text(job, "state"))) {
    session.timer.sleep(kPoll);
    auto newer = session.get("/v1/jobs/" + text(job, "id"));
    if (!newer) return newer;
    if (was_resumed(*newer)) newer = go_on_to_continuation(session, *newer);
    if (!newer) return newer;
    job = std::move(*newer);
  }
  return job;
}

}  // namespace clusterctl::cli
