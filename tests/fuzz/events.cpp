// The input is the event file of a run. Each line is also read as a node's answer to a quick look.
#include "ansible/events.h"

#include "ansible/timeline.h"
#include "ansible/version.h"
#include "base/strings.h"
#include "harness.h"
#include "look/answer.h"
#include "run/redactor.h"

namespace clusterctl::fuzz {
namespace {

const std::vector<std::string> kSecrets{"hunter2", "hunter2hunter", "pa\"ss"};

void explain(const ansible::Evidence& evidence) {
  static const ansible::Hints hints = ansible::Hints::built_in().value();
  const ansible::Explanation explanation = hints.explain(evidence, "n1", "etcd");
  require_line(explanation.line + explanation.hint);
}

void read_fact(const Json& fact) {
  const auto service = ansible::decode_service_fact(fact, kNow);
  if (accepted(service)) require_line(service->message + service->version + service->cause);
  const auto hardware = ansible::decode_hardware_fact(fact);
  if (accepted(hardware)) require_line(hardware->model + hardware->serial + hardware->host_name);
  ansible::decode_labels_fact(fact);
  require(ansible::interpreter_of(fact).find_first_of(" ;$'\"") == std::string::npos,
          "the path of Python is one word");
}

void read_answer(std::string_view line) {
  const auto answer = look::decode_answer(line, kNow, kNow);
  if (!accepted(answer)) return;
  for (const auto& [name, service] : answer->services) {
    for (const fleet::Warning& warning : service.warnings) require_line(warning.message);
  }
  const look::Load load = answer->load.value_or(look::Load{});
  require(load.memory_percent() <= 100, "no more than all memory is used");
  for (const look::DiskUse& disk : load.disks)
    require(disk.percent() <= 100, "no more than a whole disk is used");
}

void redact(std::string_view input) {
  run::Redactor redactor(kSecrets);
  std::string text;
  for (const std::string_view piece : pieces_of(input, 9)) text += redactor.feed(piece);
  text += redactor.finish();
  require(text == redactor.replace(input), "the pieces do not matter");
  for (const std::string& secret : kSecrets)
    require(text.find(secret) == std::string::npos, "no secret is left", secret);
}

}  // namespace

void fuzz_one(std::string_view input) {
  static const run::Redactor redactor(kSecrets);
  ansible::RunResult result;
  ansible::RunTimeline timeline;
  for (const std::string& line : split(input, '\n', true)) {
    if (line.find("\"services\"") != std::string::npos) read_answer(line);
    timeline.feed_line(line);  // It has a faster parser of its own.
    const auto event = ansible::decode_event(line);
    if (!accepted(event)) continue;
    require_line(event->host + event->task + event->message);
    if (line.find("hunter") != std::string::npos)
      require(ansible::decode_event(redactor.replace_in_event(line)).has_value(),
              "a redacted event is an event");
    result.feed(*event);
    if (event->kind == "fact") read_fact(event->value);
  }
  for (const auto& [host, counts] : result.hosts()) {
    const auto cause = result.cause(host);
    if (!cause) continue;
    require_line(cause->line());
    explain(cause->evidence);
  }
  timeline.current();
  require(timeline.slowest().size() <= 5, "the timeline keeps five tasks");
  if (!input.starts_with('{')) explain(ansible::output_evidence(input, 1, 0));
  require_line(ansible::release_warning(input).value_or(""));
  redact(input);
}

}  // namespace clusterctl::fuzz
