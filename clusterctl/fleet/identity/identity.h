// Compares machines by serial number, system UUID, MAC addresses and SSH host key.
// A name alone never identifies a machine, and neither do shared values such as vendor placeholders
// or the serial of an enclosure. The rules are in likeness_table and docs/identity.md. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "fleet/snapshot.h"

namespace clusterctl::fleet {

// A report about a machine, from the machine itself or from a monitor.
struct Sighting {
  std::string name;  // its label; normalised
  std::string addr;
  Identity identity;
};

// The result of comparing one piece of evidence. kUnknown means that one side lacks it.
enum class Match { kEqual, kDiffers, kUnknown };

// The result of comparing two identities.
enum class Likeness {
  kSame,         // one machine
  kReinstalled,  // one machine with a new operating system: another host key
  kReplaced,     // one node on other hardware: a service profile on another blade, a new board
  kDifferent,    // two machines
  kUnknown       // nothing that could be compared
};
std::string_view word(Likeness likeness);

// One comparison rule: '=' equal, '!' different, '?' unknown, '*' any. The first match decides.
struct LikenessRow {
  std::string_view serial, uuid, macs, host_key;
  Likeness likeness;
  std::string_view meaning;
};
const std::vector<LikenessRow>& likeness_table();
// Returns the first row that matches.
const LikenessRow& likeness_row(Match serial, Match uuid, Match macs, Match host_key);

// Returns true for text that vendors use in place of a missing value. Case is ignored.
bool is_placeholder(std::string_view text);
// These return the canonical form ("4c4c4544-0031-…", "00:25:b5:…"), or "" for invalid text. A UUID
// may have braces, a URN prefix or no dashes. A MAC address has 6, 8 or 20 octets, with or without
// separators.
std::string normal_uuid(std::string_view text);
std::string normal_mac(std::string_view text);
// These return the form to compare, or "" if the value identifies nothing: it is empty, a vendor
// placeholder, or one repeated character.
std::string usable_serial(std::string_view serial);
std::string usable_uuid(std::string_view uuid);
std::string usable_mac(std::string_view mac);
// Works like usable_uuid(), and gives the same text for both byte orders of a UUID.
std::string comparable_uuid(std::string_view uuid);

// Compares a node's accepted identity with the one now seen at its address, where its pinned host
// key has answered. Pass `ignore_serial` if the serial is shared (see shared_serial).
const LikenessRow& compare(const Identity& a, const Identity& b, bool ignore_serial = false);
// Compares two nodes, or a node with a reported machine. Host keys count only if no hardware
// evidence can be compared, because machines cloned from one image share them.
Likeness compare_nodes(const Identity& a, const Identity& b, bool ignore_serial = false);
// Returns true if `seen` repeats all accepted hardware evidence; a missing value confirms nothing.
// MAC addresses are not needed if both serial and UUID match.
bool confirms(const Identity& accepted, const Identity& seen);
// Returns true if the serial does not identify one machine: more than two nodes have it, or two
// that differ in UUID or MAC addresses.
bool shared_serial(const Snapshot& snapshot, std::string_view serial);

// Returns true if the identity has at least one usable value.
bool has_evidence(const Identity& identity);
// Combines observed hardware with the currently pinned host key.
Identity identity_of(const Hardware& hardware, const std::string& host_key);
// Returns the accepted identity, or else the observed one, or else an empty one.
Identity known_identity(const Node& node);

// Returns the nodes that are this machine (kSame, kReinstalled or kReplaced), sorted by name and
// without the id `except`. A serial or host key alone may be shared within an enclosure or image,
// so it counts only if the name or address matches too.
std::vector<const Node*> matching_nodes(const Snapshot& snapshot, const Sighting& machine,
                                        std::string_view except);

}  // namespace clusterctl::fleet
