#include "fleet/identity/shared_evidence.h"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include "fleet/identity/identity.h"

namespace clusterctl::fleet {
namespace {

// Returns a key that is equal for both byte orders of a UUID (identity.cpp).
std::string unordered_uuid(const std::string& uuid) {
  std::vector<std::string> bytes;
  for (const size_t at : {0, 2, 4, 6, 9, 11, 14, 16}) bytes.push_back(uuid.substr(at, 2));
  std::sort(bytes.begin(), bytes.end());
  std::string out;
  for (const std::string& byte : bytes) out += byte;
  return out + uuid.substr(18);
}

// Returns each piece of hardware evidence, and sets one bit in `kinds` for each kind found.
std::set<std::string> pieces_of(const Identity& identity, unsigned& kinds) {
  std::set<std::string> out;
  if (const std::string serial = usable_serial(identity.serial); !serial.empty()) {
    out.insert("serial " + serial);
    kinds |= 1U;
  }
  if (const std::string uuid = usable_uuid(identity.uuid); !uuid.empty()) {
    out.insert("uuid " + unordered_uuid(uuid));
    kinds |= 2U;
  }
  for (const std::string& mac : identity.macs) {
    if (const std::string usable = usable_mac(mac); !usable.empty()) {
      out.insert("mac " + usable);
      kinds |= 4U;
    }
  }
  return out;
}

constexpr unsigned kAllKinds = 8;

struct Evidence {
  std::set<std::string> pieces;
  std::set<std::string> host_keys;
  unsigned kinds = 0;
};

Evidence evidence_of(const Node& node) {
  Evidence out;
  std::vector<Identity> all{known_identity(node)};
  if (node.status.hardware)
    all.push_back(identity_of(*node.status.hardware, node.spec.ssh.host_key));
  for (const Identity& identity : all) {
    unsigned kinds = 0;
    out.pieces.merge(pieces_of(identity, kinds));
    // Only the kinds that both identities have are certain to be comparable.
    out.kinds = &identity == all.data() ? kinds : out.kinds & kinds;
    if (!identity.host_key.empty()) out.host_keys.insert(identity.host_key);
  }
  return out;
}

// Host keys count where no hardware can be compared; machines made from one image share them.
// `holders` counts the nodes with one key, by their kinds of evidence.
bool is_ambiguous(const std::array<size_t, kAllKinds>& holders, unsigned own_kinds) {
  size_t others = 0;
  for (unsigned kinds = 0; kinds < kAllKinds; ++kinds) {
    if ((kinds & own_kinds) == 0) others += holders[kinds];
  }
  return others > (own_kinds == 0 ? 1U : 0U);
}

}  // namespace

SharedEvidence::SharedEvidence(const Snapshot& fleet) {
  std::map<std::string, Evidence> all;
  std::map<std::string, size_t> having;                           // by piece
  std::map<std::string, std::array<size_t, kAllKinds>> by_kinds;  // by host key
  for (const auto& [id, node] : fleet.nodes) {
    const Evidence& e = all[id] = evidence_of(node);
    for (const std::string& piece : e.pieces) ++having[piece];
    for (const std::string& key : e.host_keys) ++by_kinds[key][e.kinds];
  }
  for (const auto& [id, e] : all) {
    const bool piece = std::any_of(e.pieces.begin(), e.pieces.end(),
                                   [&](const std::string& p) { return having[p] > 1; });
    bool key = false;
    for (const std::string& k : e.host_keys) key = key || is_ambiguous(by_kinds[k], e.kinds);
    if (piece || key) nodes_.insert(id);
  }
  for (const auto& [piece, nodes] : having) {
    if (nodes > 1 && piece.starts_with("serial ")) serials_.insert(piece.substr(7));
  }
}

bool SharedEvidence::of_serial(std::string_view serial) const {
  return serials_.count(usable_serial(serial)) != 0;
}

}  // namespace clusterctl::fleet
