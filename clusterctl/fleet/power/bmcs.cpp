#include "fleet/power/bmcs.h"

#include <algorithm>
#include <format>

#include "base/json_fields.h"
#include "base/strings.h"
#include "base/time.h"
#include "fleet/identity/identity.h"
#include "fleet/input_checks.h"
#include "fleet/node_json.h"

namespace clusterctl::fleet {
namespace {

constexpr size_t kMostMachinesOfBmc = 2000;
constexpr size_t kMostFaultsOfMachine = 20;

std::string scanned_text(const Json& object, const char* key, size_t most_bytes = 200) {
  return truncate_utf8(trim(one_line(get_string(object, key).value_or(""))), most_bytes);
}

std::vector<HardwareFault> scanned_faults(const Json& machine) {
  std::vector<HardwareFault> out;
  for (const Json& fault : machine.value("faults", Json::array())) {
    if (!fault.is_object()) continue;
    out.push_back({scanned_text(fault, "code"),
                   scanned_text(fault, "severity") == "critical" ? "critical" : "major",
                   scanned_text(fault, "text", 300)});
  }
  std::ranges::stable_sort(out, {}, &HardwareFault::severity);  // "critical" comes first.
  if (out.size() > kMostFaultsOfMachine) out.resize(kMostFaultsOfMachine);
  return out;
}

Machine scanned_machine(const Json& entry, const std::string& bmc, Time seen) {
  Machine out;
  out.serial = scanned_text(entry, "serial");
  out.uuid = scanned_text(entry, "uuid");
  for (const std::string& mac : get_strings(entry, "macs").value_or(std::vector<std::string>())) {
    if (out.macs.size() < kMaxListItems && !normal_mac(mac).empty())
      out.macs.push_back(normal_mac(mac));
  }
  const std::string form = scanned_text(entry, "form"), power = scanned_text(entry, "power");
  out.found = {.bmc = bmc,
               .model = scanned_text(entry, "model"),
               .form = form == "blade" || form == "rack" ? form : "",
               .place = scanned_text(entry, "place"),
               .chassis = scanned_text(entry, "chassis"),
               .slot = scanned_text(entry, "slot"),
               .profile = scanned_text(entry, "profile"),
               .power = power == "on" || power == "off" ? power : "unknown",
               .seen = parse_time(scanned_text(entry, "seen")).value_or(seen),
               .faults = scanned_faults(entry)};
  return out;
}

}  // namespace

const Bmcs& bmcs_of(const Snapshot& snapshot) {
  static const Bmcs kNone;
  return snapshot.bmcs ? *snapshot.bmcs : kNone;
}

const Machines& machines_of(const Snapshot& snapshot, const std::string& bmc) {
  static const Machines kNone;
  const auto& all = bmcs_of(snapshot).machines;
  const auto found = all.find(bmc);
  return found == all.end() ? kNone : *found->second;
}

Result<const Bmc*> find_bmc(const Snapshot& snapshot, std::string_view name) {
  std::vector<std::string> names;
  for (const auto& [known, bmc] : bmcs_of(snapshot).all) {
    if (known == name) return &bmc;
    names.push_back(known);
  }
  const std::string near = nearest(name.substr(0, 64), names);
  return fail(
      Code::kNotFound, "no_such_bmc", std::format("there is no BMC {}", shown(name)),
      near.empty() ? "clusterctl bmc ls lists them" : std::format("did you mean \"{}\"?", near));
}

static void convert(JsonFields& f, ScanFailure& failure) {
  f.required("code", failure.code);
  f.required("message", failure.message);
  f.required("hint", failure.hint);
  f.required("time", failure.time);
}

void convert(JsonFields& f, Bmc& bmc) {
  f.required("name", bmc.name).not_empty();
  f.required("url", bmc.connection.url).not_empty();
  f.required("user", bmc.user);
  f.required("fingerprint", bmc.connection.fingerprint);
  f.required("ca", bmc.connection.ca);
  f.required("old_tls", bmc.connection.old_tls);
  f.required("cipher_suite", bmc.connection.cipher_suite).at_least(0);
  f.required("created", bmc.created);
  f.required("scanned", bmc.scanned);
  f.unless_empty("failure", bmc.failure);
  if (f.is_record()) f.required("edition", bmc.edition);
}

void convert(JsonFields& f, Machine& machine) {
  convert(f, machine.found);
  f.required("serial", machine.serial);
  f.required("uuid", machine.uuid);
  f.required("macs", machine.macs);
}

Json bmc_view(const Snapshot& snapshot, const Bmc& bmc) {
  Json out = encode_view(bmc);
  out["state"] = bmc.failure ? "failed" : bmc.scanned ? "scanned" : "unknown";
  out["machines"] = machines_of(snapshot, bmc.name).size();
  return out;
}

Json to_json(const Machine& machine) {
  return encode_view(machine);
}

Machines read_machines(const Json& list, const std::string& bmc, Time seen) {
  Machines out;
  for (const Json& entry : list) {
    if (entry.is_object() && out.size() < kMostMachinesOfBmc)
      out.push_back(scanned_machine(entry, bmc, seen));
  }
  return out;
}

}  // namespace clusterctl::fleet
