// The folder <state_dir>/group, which makes a controller a member of a group. Any thread.
//
//   member.json             its name, address and ports, and where the others are
//   ca.pem, ca.crt          the group's own authority, with and without its key
//   member.crt, member.key  the identity of its etcd, which the daemon uses as a client too
//   secret                  signs the passes with which the controllers call the leader
//   etcd/                   etcd's data
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/files.h"
#include "base/json.h"
#include "store/etcd_client.h"

namespace clusterctl::lead {

// The name, address and ports under which its group knows a controller.
struct MemberAddress {
  std::string id;  // It is random, so that a former controller of the same name is a stranger.
  std::string name, address;
  int client_port = 9008, peer_port = 9009;

  std::string client_url() const;
  std::string peer_url() const;
};
Json to_json(const MemberAddress& contact);
// Reads and checks a record of the group.
Result<MemberAddress> stored_member_address(std::string_view text);
// Reads and checks a request. A missing field gets the value of `defaults`.
Result<MemberAddress> member_address_from(const Json& json, MemberAddress defaults = {});

// The state is in SQLite while a controller founds a group or leaves one, and in etcd in between.
enum class Phase { kFounding, kMember, kLeaving, kRemoved };

struct Member {
  fs::path dir;
  MemberAddress contact;
  Phase phase = Phase::kMember;
  std::string group;            // the random id of the group
  std::string initial_cluster;  // etcd's members when this one joined; empty for the founder
  std::vector<std::string> others = {};  // the client URLs of the other controllers

  store::EtcdAccess access() const;
};

fs::path group_dir(const fs::path& state_dir);
// Returns nullopt for a single controller.
Result<std::optional<Member>> read_member(const fs::path& state_dir);
Status write_member(const Member& member);
Result<std::string> read_secret(const Member& member);

// Creates the folder for the first controller, with a new authority.
Result<Member> found_group(const fs::path& state_dir, MemberAddress contact, Time now);
// Returns what install_member() needs on the machine of `joining`. It holds the group's secrets.
Result<Json> invitation(const Member& own, const Member& joining);
// Creates the folder from an invitation. It appears whole or not at all.
Status install_member(const fs::path& state_dir, const Json& invitation);
// Removes the folder and the files of the lease. etcd must have been stopped.
Status remove_member(const fs::path& state_dir);

// Returns the path of etcd, or fails with kRefused "no_etcd".
Result<fs::path> find_etcd();

}  // namespace clusterctl::lead
