#include "health/memory.h"

#include "base/json_fields.h"

namespace clusterctl::health {

static void convert(JsonFields& f, Level& level) {
  if (f.out()) *f.out() = word(level);
  if (!f.in()) return;
  const auto known = level_named(plain_text(*f.in()));
  if (f.must_be(known.has_value(), "a level of health")) level = *known;
}

static void convert(JsonFields& f, Mute& mute) {
  f.field("code", mute.code);
  f.field("reason", mute.reason);
  f.field("by", mute.by);
  f.field("until", mute.until);
  if (!f.is_record()) return;
  f.field("level", mute.level);
  f.field("items", mute.items);
}

static void convert(JsonFields& f, Incident& incident) {
  f.field("id", incident.id);
  f.field("outage", incident.outage);
  f.field("opened", incident.opened);
  f.field("grown", incident.grown);
  f.field("told", incident.told);
  f.field("summary", incident.summary);
  f.field("troubles", incident.troubles);
}

void convert(JsonFields& f, Memory& memory) {
  f.field("mutes", memory.mutes);
  f.field("incidents", memory.incidents);
  f.field("last_incident", memory.last_incident);
  f.field("since", memory.since);
}

Json to_json(const Mute& mute) {
  return encode_view(mute);
}

}  // namespace clusterctl::health
