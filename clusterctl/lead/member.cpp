#include "lead/member.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <format>
#include <set>

#include "access/certificate.h"
#include "access/private_file.h"
#include "base/ids.h"
#include "base/json_fields.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::lead {
namespace {

constexpr std::array<std::string_view, 4> kPhaseWords{"founding", "member", "leaving", "removed"};
// Only the controllers trust these certificates, and each holds the authority's key. A shorter life
// would therefore protect nothing, and its end would stop the group.
constexpr std::chrono::years kCertificateLife{50};
constexpr std::chrono::years kBackdated{10};  // A clock may be far behind after a power cut.

std::string url_of(const std::string& address, int port) {
  const bool v6 = address.contains(':');
  return std::format("https://{}:{}", v6 ? "[" + address + "]" : address, port);
}

std::unexpected<Error> bad_address(std::string message, std::string hint = "") {
  return fail(Code::kInvalid, "bad_value", std::move(message), std::move(hint));
}

Status read_port(const Json& json, std::string_view key, int& port) {
  const auto given = get_int(json, key, port);
  if (!given) return fail(given.error());
  if (*given < 1 || *given > 65535)
    return bad_address(std::format("{} must be from 1 to 65535, not {}", key, *given));
  port = static_cast<int>(*given);
  return {};
}

void address_fields(JsonFields& f, MemberAddress& contact) {
  f.required("id", contact.id);
  f.required("name", contact.name);
  f.required("address", contact.address);
  f.required("client_port", contact.client_port);
  f.required("peer_port", contact.peer_port);
  if (!f.in()) return;
  if (const auto valid = member_address_from(*f.in()); !valid)
    f.note("is wrong: " + valid.error().message);
}

void member_fields(JsonFields& f, Member& member) {
  address_fields(f.member("seat").must_exist(), member.contact);
  f.member("phase").must_exist().word(member.phase, kPhaseWords);
  f.required("group", member.group);
  f.required("initial_cluster", member.initial_cluster);
  f.required("others", member.others);
}

Json member_json(Member member) {
  return write_record([&](JsonFields& f) { member_fields(f, member); });
}

Result<Member> member_from(const Json& json, fs::path dir) {
  Member out;
  out.dir = std::move(dir);
  const Status read = read_record(json, [&](JsonFields& f) { member_fields(f, out); });
  if (read) return out;
  const bool newer = read.error().reason == "newer_schema";
  return fail(Code::kRefused, newer ? "newer_format" : "damaged", read.error().message);
}

// `authority` is the key and the certificate of the group's authority.
Status write_folder(const Member& member, const std::string& authority, const std::string& secret) {
  const auto ca = access::read_certificates(authority);
  if (!ca) return fail(ca.error());
  const auto key = access::make_key();
  if (!key) return fail(key.error());
  const std::set<std::string> names{access::canonical_name(member.contact.address), "127.0.0.1"};
  const auto own =
      access::issue(ca->front(), authority, *key, names,
                    {ca->front().not_before, ca->front().not_after}, access::Use::kServerAndClient);
  if (!own) return fail(own.error());
  if (auto ok = make_dirs(member.dir, 0700); !ok) return ok;
  const std::array<std::pair<const char*, std::string>, 5> files{{{"ca.pem", authority},
                                                                  {"ca.crt", ca->front().pem},
                                                                  {"member.key", *key},
                                                                  {"member.crt", own->pem},
                                                                  {"secret", secret}}};
  for (const auto& [name, content] : files) {
    if (auto ok = write_file_atomic(member.dir / name, content, 0600); !ok) return ok;
  }
  return write_member(member);
}

Status create_folder(Member member, const std::string& authority, const std::string& secret) {
  const fs::path dir = member.dir;
  member.dir.replace_filename(".group.creating");
  std::error_code ec;
  fs::remove_all(member.dir, ec);
  Status done = write_folder(member, authority, secret);
  if (done && ::rename(member.dir.c_str(), dir.c_str()) != 0)
    done = fail(errno_error("create", dir));
  if (!done) fs::remove_all(member.dir, ec);
  return done ? sync_dir(dir.parent_path()) : done;
}

}  // namespace

std::string MemberAddress::client_url() const {
  return url_of(address, client_port);
}

std::string MemberAddress::peer_url() const {
  return url_of(address, peer_port);
}

Json to_json(const MemberAddress& contact) {
  return write_view([&](JsonFields& f) { address_fields(f, const_cast<MemberAddress&>(contact)); });
}

Result<MemberAddress> stored_member_address(std::string_view text) {
  MemberAddress out;
  const Status read = parse_record(text, [&](JsonFields& f) { address_fields(f, out); });
  if (!read) return fail(read.error());
  return out;
}

Result<MemberAddress> member_address_from(const Json& json, MemberAddress defaults) {
  MemberAddress out = std::move(defaults);
  for (const auto& [key, text] :
       {std::pair{"id", &out.id}, {"name", &out.name}, {"address", &out.address}}) {
    const auto given = get_string(json, key);
    if (!given) return fail(given.error());
    if (!given->empty()) *text = *given;
  }
  const auto shown = [](const std::string& text) { return truncate_utf8(one_line(text), 80); };
  if (!is_name(out.name)) {
    return bad_address(std::format("\"{}\" cannot be the name of a controller", shown(out.name)),
                       "use lower-case letters, digits, dots and hyphens");
  }
  if (!is_addr(out.address) || !non_unicast_kind(out.address).empty()) {
    return bad_address(std::format("\"{}\" is not the address of one machine", shown(out.address)),
                       "give the address at which the other controllers reach this one");
  }
  out.address = canonical_addr(out.address);
  if (auto ok = read_port(json, "client_port", out.client_port); !ok) return fail(ok.error());
  if (auto ok = read_port(json, "peer_port", out.peer_port); !ok) return fail(ok.error());
  if (out.client_port == out.peer_port) return bad_address("client_port and peer_port must differ");
  return out;
}

store::EtcdAccess Member::access() const {
  std::vector<std::string> endpoints{contact.client_url()};
  endpoints.insert(endpoints.end(), others.begin(), others.end());
  return {std::move(endpoints), dir / "ca.crt", dir / "member.crt", dir / "member.key"};
}

fs::path group_dir(const fs::path& state_dir) {
  return state_dir / "group";
}

Result<std::optional<Member>> read_member(const fs::path& state_dir) {
  const fs::path file = group_dir(state_dir) / "member.json";
  std::error_code ec;
  if (!fs::exists(file.parent_path(), ec)) return std::optional<Member>();
  const auto text = read_file(file, 1 << 20);
  if (!text) return fail(text.error());
  const auto json = parse_json_object(*text, "it");
  auto member = json ? member_from(*json, file.parent_path()) : fail(json.error());
  if (member) return std::optional(std::move(*member));
  return fail(Code::kRefused, "damaged",
              std::format("{} cannot be read: {}", file.string(), member.error().message),
              "remove this controller on the leader, move its state away, and let it join again");
}

Status write_member(const Member& member) {
  return write_file_atomic(member.dir / "member.json", dump_json(member_json(member), 2) + "\n",
                           0600);
}

Result<std::string> read_secret(const Member& member) {
  return access::read_private_file(member.dir / "secret");
}

Result<Member> found_group(const fs::path& state_dir, MemberAddress contact, Time now) {
  const auto key = access::make_key();
  if (!key) return fail(key.error());
  const auto ca = access::make_authority(*key, {now - kBackdated, now + kCertificateLife});
  if (!ca) return fail(ca.error());
  contact.id = random_base32(12);
  Member member{group_dir(state_dir), std::move(contact), Phase::kFounding, random_base32(12), ""};
  if (auto ok = create_folder(member, *key + ca->pem, random_hex(32)); !ok) return fail(ok.error());
  return member;
}

Result<Json> invitation(const Member& own, const Member& joining) {
  const auto authority = access::read_private_file(own.dir / "ca.pem");
  const auto secret = read_secret(own);
  if (!authority || !secret) return fail(authority ? secret.error() : authority.error());
  return Json{{"member", member_json(joining)}, {"authority", *authority}, {"secret", *secret}};
}

Status install_member(const fs::path& state_dir, const Json& invitation) {
  const auto json = get_object(invitation, "member");
  const auto member = json ? member_from(*json, group_dir(state_dir)) : fail(json.error());
  if (!member) return fail(member.error());
  if (auto ok = make_dirs(state_dir, 0700); !ok) return ok;
  return create_folder(*member, get_string(invitation, "authority").value_or(""),
                       get_string(invitation, "secret").value_or(""));
}

Status remove_member(const fs::path& state_dir) {
  std::error_code ec;
  for (const char* name : {"lease", "leader"}) fs::remove(state_dir / name, ec);
  // A half-removed folder would look damaged, so it gets another name first.
  const fs::path old = state_dir / ".group.removing";
  fs::remove_all(old, ec);
  if (::rename(group_dir(state_dir).c_str(), old.c_str()) != 0 && errno != ENOENT)
    return fail(errno_error("remove", group_dir(state_dir)));
  fs::remove_all(old, ec);
  return sync_dir(state_dir);
}

Result<fs::path> find_etcd() {
  const char* path = std::getenv("PATH");
  for (const std::string& folder : split(path ? path : "/usr/local/bin:/usr/bin", ':')) {
    fs::path program = fs::path(folder) / "etcd";
    if (program.is_absolute() && ::access(program.c_str(), X_OK) == 0) return program;
  }
  return fail(Code::kRefused, "no_etcd", "etcd is not installed on this controller",
              "run the command as root on the controller, which installs Debian's etcd-server");
}

}  // namespace clusterctl::lead
