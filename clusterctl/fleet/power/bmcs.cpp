#include "fleet/power/bmcs.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/strings.h"
#include "base/time_json.h"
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

std::optional<Time> stored_time(const Json& object, const char* key) {
  const auto time = parse_time(get_string(object, key).value_or(""));
  return time ? std::optional(*time) : std::nullopt;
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
               .seen = stored_time(entry, "seen").value_or(seen),
               .faults = scanned_faults(entry)};
  return out;
}

Json bmc_fields(const Bmc& bmc) {
  Json out{{"name", bmc.name},
           {"url", bmc.connection.url},
           {"user", bmc.user},
           {"fingerprint", bmc.connection.fingerprint},
           {"ca", bmc.connection.ca},
           {"old_tls", bmc.connection.old_tls},
           {"cipher_suite", bmc.connection.cipher_suite},
           {"created", format_time(bmc.created)},
           {"scanned", time_or_null(bmc.scanned)}};
  if (const auto& failure = bmc.failure) {
    out["failure"] = {{"code", failure->code},
                      {"message", failure->message},
                      {"hint", failure->hint},
                      {"time", format_time(failure->time)}};
  }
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
      Code::kNotFound, "no_such_bmc", fmt::format("there is no BMC {}", shown(name)),
      near.empty() ? "clusterctl bmc ls lists them" : fmt::format("did you mean \"{}\"?", near));
}

Json bmc_record(const Bmc& bmc) {
  Json out = bmc_fields(bmc);
  out["v"] = 1;
  out["edition"] = bmc.edition;
  return out;
}

Bmc bmc_from_record(const Json& record) {
  const auto text = [](const Json& object, const char* key) {
    return get_string(object, key).value_or("");
  };
  Bmc out;
  out.name = text(record, "name");
  out.user = text(record, "user");
  out.connection = {text(record, "url"), text(record, "fingerprint"), text(record, "ca"),
                    get_bool(record, "old_tls").value_or(false),
                    static_cast<int>(get_int(record, "cipher_suite").value_or(0))};
  out.created = stored_time(record, "created").value_or(Time{});
  out.edition = get_int(record, "edition").value_or(0);
  out.scanned = stored_time(record, "scanned");
  if (const auto failure = record.find("failure"); failure != record.end()) {
    out.failure = {text(*failure, "code"), text(*failure, "message"), text(*failure, "hint"),
                   stored_time(*failure, "time").value_or(Time{})};
  }
  return out;
}

Json bmc_view(const Snapshot& snapshot, const Bmc& bmc) {
  Json out = bmc_fields(bmc);
  out["state"] = bmc.failure ? "failed" : bmc.scanned ? "scanned" : "unknown";
  out["machines"] = machines_of(snapshot, bmc.name).size();
  return out;
}

Json to_json(const Machine& machine) {
  Json out = to_json(machine.found);
  out["serial"] = machine.serial;
  out["uuid"] = machine.uuid;
  out["macs"] = machine.macs;
  return out;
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
