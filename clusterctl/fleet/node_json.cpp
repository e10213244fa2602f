#include "fleet/node_json.h"

#include "base/json_fields.h"
#include "fleet/spec_fields.h"

namespace clusterctl::fleet {

template <typename E>
  requires requires { Words<E>::kTable; }
static void convert(JsonFields& f, E& value) {
  if (f.out()) *f.out() = word(value);
  if (!f.in()) return;
  if (const auto known = from_word<E>(plain_text(*f.in()))) {
    value = *known;
    return;
  }
  const std::vector<std::string> words = all_words<E>();
  f.one_of({words.begin(), words.end()});
}

void convert(JsonFields& f, Availability& availability) {
  convert<Availability>(f, availability);
}

static void convert(JsonFields& f, Ssh& ssh) {
  f.field("user", ssh.user);
  f.field("port", ssh.port).must_be(ssh.port >= 1 && ssh.port <= 65535, "from 1 to 65535");
  f.field("host_key", ssh.host_key);
  f.field("jump", ssh.jump);
  f.field("extra_args", ssh.extra_args);
}

void convert(JsonFields& f, NodeSpec& spec) {
  for (const SpecField& field : spec_fields()) {
    JsonFields place = f.member(field.name);
    std::visit([&](auto member) { place.holds(spec.*member); }, field.member);
    if (field.is_map()) place.is_object();
  }
}

static void convert(JsonFields& f, Applied& a) {
  f.field("host_group", a.host_group);
  f.field("capabilities", a.capabilities);
  f.field("availability", a.availability);
  f.field("versions", a.versions);
  f.field("services", a.services);
  f.field("vars_fingerprint", a.vars_fingerprint);
  if (!f.is_record()) return;
  JsonFields digests = f.member("digests");
  digests.field("vars", a.vars);
  digests.field("catalog", a.catalog);
  f.unless_empty("moved_managers", a.moved_managers);
}

static void convert(JsonFields& f, Member& m) {
  f.field("id", m.id);
  f.field("name", m.name);
  f.field("addr", m.addr);
  f.field("role", m.role);
  f.field("reachable", m.reachable);
  f.field("leader", m.leader);
}

static void convert(JsonFields& f, ServiceStatus& s) {
  f.field("version", s.version);
  f.field("healthy", s.healthy);
  f.field("message", s.message);
  f.field("role", s.role);
  f.field("member_id", s.member_id);
  f.field("members", s.members);
  f.field("endpoint", s.endpoint);
  f.field("observed", s.observed);
  f.unless_empty("certificate_ends", s.certificate_ends);
  f.unless_empty("cause", s.cause);
  f.unless_empty("looked", s.looked);
  f.unless_empty("offered", s.offered);
  f.unless_empty("installed", s.installed);
}

static void convert(JsonFields& f, Hardware& h) {
  f.field("vendor", h.vendor);
  f.field("model", h.model);
  f.field("serial", h.serial);
  f.field("uuid", h.uuid);
  f.field("machine_id", h.machine_id);
  f.field("series", h.series);
  f.field("os", h.os);
  f.field("os_version", h.os_version);
  f.field("arch", h.arch);
  f.field("kernel", h.kernel);
  f.field("host_name", h.host_name);
  f.field("chassis", h.chassis);
  f.field("slot", h.slot);
  f.field("macs", h.macs);
  f.field("cpus", h.cpus);
  f.field("memory_mb", h.memory_mb);
}

static void convert(JsonFields& f, HardwareFault& fault) {
  f.field("code", fault.code);
  f.field("severity", fault.severity).one_of({"critical", "major"});
  f.field("text", fault.text);
}

void convert(JsonFields& f, ScannedMachine& m) {
  f.field("bmc", m.bmc);
  f.field("model", m.model);
  f.field("form", m.form).one_of({"blade", "rack", ""});
  f.field("place", m.place);
  f.field("chassis", m.chassis);
  f.field("slot", m.slot);
  f.field("profile", m.profile);
  f.field("power", m.power).one_of({"on", "off", "unknown"});
  f.field("seen", m.seen);
  f.field("faults", m.faults);
}

static void convert(JsonFields& f, Maintenance& m) {
  f.field("kind", m.kind);
  f.field("reason", m.reason);
  f.field("owner", m.owner);
  f.field("job", m.job);
  f.field("since", m.since);
  f.field("until", m.until);
  f.field("availability_before", m.before);
}

static void convert(JsonFields& f, FormerManager& former) {
  f.field("job", former.job);
  f.field("since", former.since);
  f.field("voters", former.voters).at_least(0);
  f.field("address_services", former.address_services);
  f.field("returned", former.returned);
  f.field("released", former.released);
}

static void convert(JsonFields& f, Identity& i) {
  f.field("serial", i.serial);
  f.field("uuid", i.uuid);
  f.field("host_key", i.host_key);
  f.field("macs", i.macs);
}

static void convert(JsonFields& f, Elsewhere& e) {
  f.field("addr", e.addr);
  f.field("name", e.name);
  f.field("since", e.since);
}

static void convert(JsonFields& f, Requested& r) {
  f.field("host_group", r.host_group);
  f.field("capabilities", r.capabilities);
  f.field("labels", r.labels);
  f.field("os", r.os);
  f.field("token", r.token);
  f.field("since", r.since);
  if (f.is_record()) f.field("leave_digest", r.leave_digest);
}

static void convert(JsonFields& f, Condition& c) {
  f.field("type", c.type);
  f.field("reason", c.reason);
  f.field("job", c.job);
  f.field("since", c.since);
}

static void convert(JsonFields& f, Warning& w) {
  f.field("service", w.service);
  f.field("code", w.code);
  f.field("message", w.message);
  f.field("hint", w.hint);
  f.field("door", w.door);
  f.field("fault", w.fault);
}

static void convert(JsonFields& f, MonitorName& name) {
  f.field("label", name.label);
  f.field("serial", name.serial);
}

static void convert(JsonFields& f, SentLabels& labels) {
  f.field("asked", labels.asked);
  f.field("given", labels.given);
}

static void convert(JsonFields& f, NodeStatus& s) {
  f.field("lifecycle", s.lifecycle);
  f.field("previous", s.previous);
  f.field("presence", s.presence);
  f.field("last_seen", s.last_seen);
  f.field("applied", s.applied);
  f.field("services", s.services);
  f.field("hardware", s.hardware);
  f.field("identity", s.identity);
  f.field("elsewhere", s.elsewhere);
  f.field("requested", s.requested);
  f.field("conditions", s.conditions);
  f.field("maintenance", s.maintenance);
  f.field("fence_runs", s.fence_runs);
  f.unless_empty("machine", s.machine);
  f.unless_empty("adopted", s.adopted);
  f.unless_empty("warnings", s.warnings);
  if (!f.is_record()) return;
  f.unless_empty("successor", s.successor);
  f.unless_empty("interpreter", s.interpreter);
  f.unless_empty("former", s.former);
  f.unless_empty("labels", s.labels);
  f.unless_empty("monitor_name", s.monitor_name);
}

static void convert(JsonFields& f, Node& node) {
  if (f.reading()) f.member("v").must_exist();
  f.required("id", node.id).not_empty();
  f.required("name", node.name).not_empty();
  f.required("generation", node.generation).at_least(1);
  f.required("resource_version", node.resource_version).at_least(1);
  f.field("created", node.created);
  f.required("spec", node.spec);
  f.required("status", node.status);
}

Json to_json(const NodeSpec& spec) {
  return encode_view(spec);
}

Json to_json(const Node& node, std::string_view role) {
  Json out = encode_view(node);
  out["role"] = role;
  return out;
}

Json to_store(const Node& node) {
  return encode_record(node);
}

Result<Node> node_from_json(const Json& record) {
  return decode_record<Node>(record);
}

}  // namespace clusterctl::fleet
