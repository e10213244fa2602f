#include "fleet/identity/shared_evidence.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <format>

#include "fleet/identity/identity.h"

namespace clusterctl::fleet {
namespace {

using Texts = std::vector<std::string>;

// The second is the first with the bytes of its first fields turned round.
const Texts kSomeUuids{"", "4c4c4544-0031-3010-8054-b7c04f564433",
                       "44454c4c-3100-1030-8054-b7c04f564433",
                       "11111111-2222-3333-4444-555555555556"};

Identity drawn_identity() {
  const auto one_of = [](const Texts& texts) { return *rc::gen::elementOf(texts); };
  Identity out{one_of({"", "None", "SA1", "sa1 ", "SB2"}),
               one_of(kSomeUuids),
               one_of({"", "ssh-ed25519 AAAA1", "ssh-ed25519 AAAA2"}),
               {}};
  if (*rc::gen::arbitrary<bool>())
    out.macs = {one_of({"00:25:b5:00:00:01", "00-25-B5-00-00-01", "00:25:b5:00:00:02"})};
  return out;
}

// Whoever is passed over because of it would not have been found alike.
RC_GTEST_PROP(SharedEvidenceProperty, OverlooksNobody, ()) {
  Snapshot fleet;
  const int nodes = *rc::gen::inRange(2, 8);
  for (int i = 0; i < nodes; ++i) {
    Node& node = fleet.nodes.put(std::format("id{}", i), {});
    node.id = std::format("id{}", i);
    node.status.identity = drawn_identity();
    if (*rc::gen::arbitrary<bool>()) {
      const Identity seen = drawn_identity();
      node.status.hardware.emplace();
      node.status.hardware->serial = seen.serial;
      node.status.hardware->uuid = seen.uuid;
      node.status.hardware->macs = seen.macs;
      node.spec.ssh.host_key = seen.host_key;
    }
  }
  const SharedEvidence evidence(fleet);
  for (const auto& [id, node] : fleet.nodes) {
    std::vector<Identity> mine{known_identity(node)};
    if (node.status.hardware)
      mine.push_back(identity_of(*node.status.hardware, node.spec.ssh.host_key));
    for (const Identity& i : mine) {
      RC_ASSERT(!shared_serial(fleet, i.serial) || evidence.of_serial(i.serial));
      for (const auto& [other, its] : fleet.nodes) {
        const Likeness likeness = compare_nodes(i, known_identity(its));
        if (other == id || likeness == Likeness::kDifferent || likeness == Likeness::kUnknown)
          continue;
        RC_ASSERT(evidence.of_node(id));
        RC_ASSERT(evidence.of_node(other));
      }
    }
  }
}

// Made from one image, told apart by their hardware: nobody has to be compared.
TEST(SharedEvidence, HostKeysOfOneImageAreNotEnough) {
  Snapshot fleet;
  for (int i = 0; i < 3; ++i) {
    Node& node = fleet.nodes.put(std::format("id{}", i), {});
    node.status.identity = Identity{std::format("S{}", i), "", "ssh-ed25519 AAAA1", {}};
  }
  const SharedEvidence evidence(fleet);
  for (const auto& [id, node] : fleet.nodes) EXPECT_FALSE(evidence.of_node(id)) << id;
  fleet.nodes.edit("id2").status.identity->serial.clear();
  EXPECT_TRUE(SharedEvidence(fleet).of_node("id0"));
}

}  // namespace
}  // namespace clusterctl::fleet
