#include "lead/admission.h"

#include <algorithm>
#include <format>
#include <thread>

#include "base/digest.h"
#include "base/ids.h"
#include "base/json_fields.h"
#include "base/strings.h"

namespace clusterctl::lead {
namespace {

constexpr size_t kAdmittedByToken = 2;
// etcd changes its members only when all have been connected for five seconds.
constexpr std::chrono::seconds kUntilSettled{12};

struct Ticket {
  std::string key;
  int64_t lease = 0, expires = 0;
  std::vector<std::string> admitted;  // names

  Status save(store::EtcdClient& etcd) const {
    return etcd.put(key, dump_json({{"v", 1}, {"expires", expires}, {"admitted", admitted}}),
                    lease);
  }
};

std::string ticket_key(const std::string& token) {
  return "group/tokens/" + sha256_hex(token);
}

std::unexpected<Error> wrong_token(std::string message) {
  return fail(Code::kUnauthenticated, "wrong_token", std::move(message),
              "run clusterctl controller token on a controller, and paste its line");
}

// An election in etcd restarts all leases, so the record has its own time of expiry.
Result<Ticket> read_ticket(Group& group, const std::string& token, Time now) {
  const auto value = group.etcd()->get(ticket_key(token));
  if (!value) return fail(value.error());
  if (!*value) return fail(wrong_token_error());
  Ticket out{(*value)->key, (*value)->lease, 0, {}};
  const Status read = parse_record((*value)->value, [&](JsonFields& f) {
    f.required("expires", out.expires);
    f.field("admitted", out.admitted);
  });
  if (!read) return wrong_token("the record of this token is damaged: " + read.error().message);
  if (out.expires <= now.time_since_epoch().count()) return fail(wrong_token_error());
  return out;
}

Status put_address(Group& group, const MemberAddress& contact) {
  return group.etcd()->put(std::string(kAddressPrefix) + contact.name, dump_json(to_json(contact)));
}

template <typename Call>
auto when_settled(Call call) {
  const auto end = std::chrono::steady_clock::now() + kUntilSettled;
  for (;;) {
    auto done = call();
    if (done || done.error().reason != "etcd_refused" || std::chrono::steady_clock::now() > end)
      return done;
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
  }
}

bool is_repeat(const Entry& entry, const MemberAddress& contact) {
  return !entry.started && entry.contact.name == contact.name &&
         entry.contact.peer_url() == contact.peer_url();
}

bool share_a_port(const MemberAddress& a, const MemberAddress& b) {
  return a.address == b.address && (a.peer_port == b.peer_port || a.client_port == b.client_port ||
                                    a.peer_port == b.client_port || a.client_port == b.peer_port);
}

Status check_beside(const Entry& entry, const MemberAddress& contact) {
  const std::string& name = entry.contact.name;
  const std::string remove = "if that one is gone, run clusterctl controller rm " + name;
  if (name == contact.name) {
    return fail(Code::kConflict, "duplicate", "the group already has a controller " + name,
                "choose another name with --name" + (entry.report ? "" : "; " + remove));
  }
  if (share_a_port(entry.contact, contact)) {
    return fail(Code::kConflict, "duplicate",
                std::format("the controller {} already has the address {}", name, contact.address),
                remove);
  }
  if (!entry.voter) {
    return fail(Code::kConflict, "learner_pending",
                std::format("the controller {} {}", name,
                            entry.started ? "is still joining" : "has not started yet"),
                "controllers join one at a time; " + remove);
  }
  if (entry.report && entry.report->etcd_answers) return {};
  return fail(Code::kConflict, "standby_missing",
              std::format("no controller can join while {} does not answer", name),
              "start it; " + remove);
}

Status check_room(const Roster& roster, const MemberAddress& contact) {
  size_t others = 0;
  for (const Entry& entry : roster.entries) {
    if (is_repeat(entry, contact)) continue;
    if (auto ok = check_beside(entry, contact); !ok) return ok;
    ++others;
  }
  if (others < kMaxControllers) return {};
  return fail(Code::kTooMany, "too_many",
              std::format("a group has at most {} controllers", kMaxControllers),
              "remove one with clusterctl controller rm");
}

Member member_for(const Member& own, const Roster& roster, const MemberAddress& contact) {
  Member out{{}, contact, Phase::kMember, own.group, contact.name + "=" + contact.peer_url()};
  for (const Entry& entry : roster.entries) {
    if (entry.contact.name == contact.name) continue;
    out.initial_cluster += std::format(",{}={}", entry.contact.name, entry.contact.peer_url());
    out.others.push_back(entry.contact.client_url());
  }
  return out;
}

Status check_majority_without(const Roster& roster, const Entry& leaving) {
  size_t voters = 0;
  std::vector<std::string> silent;
  for (const Entry& entry : roster.entries) {
    if (&entry == &leaving || !entry.voter) continue;
    ++voters;
    if (!entry.report || !entry.report->etcd_answers) silent.push_back(entry.contact.name);
  }
  if (!leaving.voter || 2 * silent.size() < voters) return {};
  return fail(Code::kConflict, "majority_needed",
              std::format("without {}, the group would lose its majority, because {} is missing",
                          leaving.contact.name, join(silent, ", ")),
              "start or remove the missing controller first");
}

}  // namespace

Status enter_founder(Group& group) {
  if (auto ok = put_address(group, group.member().contact); !ok) return ok;
  return group.refresh();
}

Result<std::string> make_token(Group& group, Time now, std::chrono::seconds ttl) {
  const auto lease = group.etcd()->grant(ttl);
  if (!lease) return fail(lease.error());
  std::string token = "CCTC-1-" + random_hex(20);
  const Ticket ticket{ticket_key(token), *lease, (now + ttl).time_since_epoch().count(), {}};
  if (auto ok = ticket.save(*group.etcd()); !ok) return fail(ok.error());
  return token;
}

Error wrong_token_error() {
  return wrong_token("the token for controllers is wrong or has expired").error();
}

Status check_token(Group& group, const std::string& token, Time now) {
  return read_ticket(group, token, now).transform([](const Ticket&) {});
}

Result<Json> admit(Group& group, const std::string& token, MemberAddress contact, Time now) {
  const std::lock_guard serial(group.admission());
  auto ticket = read_ticket(group, token, now);
  if (!ticket) return fail(ticket.error());
  if (!contains(ticket->admitted, contact.name)) ticket->admitted.push_back(contact.name);
  if (ticket->admitted.size() > kAdmittedByToken)
    return wrong_token("this token has already admitted two controllers");
  if (auto ok = group.refresh(); !ok) return fail(ok.error());
  const Roster roster = group.roster();
  if (auto ok = check_room(roster, contact); !ok) return fail(ok.error());
  // The address is stored first, so that etcd never has a member that cannot be removed by its
  // name.
  contact.id = random_base32(12);
  if (auto ok = put_address(group, contact); !ok) return fail(ok.error());
  const auto added = when_settled([&] { return group.etcd()->add_learner(contact.peer_url()); });
  if (!added && added.error().reason == "etcd_refused")
    (void)group.etcd()->remove(std::string(kAddressPrefix) + contact.name);
  if (!added) return fail(added.error());
  if (auto ok = ticket->save(*group.etcd()); !ok) return fail(ok.error());
  (void)group.refresh();
  const Member own = group.member();
  return invitation(own, member_for(own, roster, contact));
}

Status remove_controller(Group& group, const std::string& name) {
  const std::lock_guard serial(group.admission());
  if (auto ok = group.refresh(); !ok) return ok;
  const Roster roster = group.roster();
  const Entry* entry = roster.find(name);
  if (!entry) {
    return fail(Code::kNotFound, "no_such_controller",
                std::format("there is no controller {}", truncate_utf8(one_line(name), 80)),
                "clusterctl controller ls lists them");
  }
  if (name == roster.self) {
    return fail(Code::kConflict, "is_leader", name + " leads, so it cannot be removed",
                roster.entries.size() > 1 ? "run clusterctl controller step-down first"
                                          : "clusterctl controller disable ends the group");
  }
  if (auto ok = check_majority_without(roster, *entry); !ok) return ok;
  store::EtcdClient& etcd = *group.etcd();
  if (entry->etcd_id != 0) {
    if (auto ok = when_settled([&] { return etcd.remove_member(entry->etcd_id); }); !ok) return ok;
  }
  // etcd elects a new leader if it has just lost its own.
  Status done = etcd.remove(std::string(kAddressPrefix) + name);
  for (int tries = 0; !done && tries < 10; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
    done = etcd.remove(std::string(kAddressPrefix) + name);
  }
  if (!done) return done;
  (void)etcd.remove(std::string(kUrlPrefix) + entry->contact.id);
  (void)group.refresh();
  return {};
}

}  // namespace clusterctl::lead
