#include "health/memory.h"

#include "base/json_fields.h"

namespace clusterctl::fleet {

static void convert(JsonFields& f, DataRisk& alarm) {
  using enum DataRisk::Kind;
  bool lost = alarm.kind != kStrayed, unplaced = alarm.kind == kUnplaced;
  f.required("lost", lost);
  f.unless_empty("unplaced", unplaced);
  if (f.reading()) alarm.kind = unplaced ? kUnplaced : lost ? kLost : kStrayed;
  f.required("service", alarm.service);
  f.required("message", alarm.message);
  f.required("command", alarm.command);
  f.required("first", alarm.first);
  f.required("members", alarm.members);
  f.required("otherwise", alarm.otherwise);
  f.unless_empty("since", alarm.since);
}

}  // namespace clusterctl::fleet

namespace clusterctl::health {

static void convert(JsonFields& f, Level& level) {
  if (f.out()) *f.out() = word(level);
  if (!f.in()) return;
  const auto known = level_named(plain_text(*f.in()));
  if (f.must_be(known.has_value(), "a level of health")) level = *known;
}

static void convert(JsonFields& f, Mute& mute) {
  f.required("code", mute.code);
  f.required("reason", mute.reason);
  f.required("by", mute.by);
  f.required("until", mute.until);
  if (!f.is_record()) return;
  f.required("level", mute.level);
  f.required("items", mute.items);
}

static void convert(JsonFields& f, Incident& incident) {
  f.required("id", incident.id);
  f.required("outage", incident.outage);
  f.required("opened", incident.opened);
  f.required("grown", incident.grown);
  f.required("told", incident.told);
  f.required("summary", incident.summary);
  f.required("troubles", incident.troubles);
  f.unless_empty("of_data", incident.of_data);
  f.unless_empty("down", incident.down);
  f.unless_empty("details", incident.details);
  f.unless_empty("began", incident.began);
  f.unless_empty("ended", incident.ended);
}

void convert(JsonFields& f, Memory& memory) {
  f.field("mutes", memory.mutes);
  f.field("incidents", memory.incidents);
  f.field("last_incident", memory.last_incident);
  f.field("since", memory.since);
  f.unless_empty("data_alarms", memory.data_alarms);
}

Json to_json(const Mute& mute) {
  return encode_view(mute);
}

}  // namespace clusterctl::health
