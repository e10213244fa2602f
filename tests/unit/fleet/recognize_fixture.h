// A fleet to which machines are reported, and the questions tests ask of it afterwards.
#pragma once

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "fakes/fleet_builder.h"
#include "fleet/identity/recognize.h"
#include "fleet/operation.h"

namespace clusterctl::fleet {

inline const std::string kUuid = "4c4c4544-0031-3010-8052-b4c04f4e3132";
inline const std::string kOtherUuid = "4c4c4544-0031-3010-8052-b4c04f4e3133";
inline const std::string kMac = "00:25:b5:00:00:1a", kOtherMac = "00:25:b5:00:00:2b";

inline const std::string kHostKey1 =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPE4ywSVp8aix709goc839CdNBZ2YjVLfAAAAAAAAAAA";
inline const std::string kHostKey2 =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPE4ywSVp8aix709goc839CdNBZ2YjVLfBBBBBBBBBBB";

class Recognize : public testing::Test {
 protected:
  Recognized see(const std::string& name, const std::string& addr, const Identity& identity) {
    const auto found = discovered(
        fleet_.snapshot(), {name, addr, identity},
        [this] { return "made" + std::to_string(++made_); }, at(10), changed_);
    settle();
    return found;
  }
  Recognized see(const std::string& name, const std::string& addr, const std::string& serial) {
    return see(name, addr, Identity{serial, "", "", {}});
  }
  Recognized see_later(int when, const std::string& name, const std::string& addr,
                       const std::string& serial) {
    const auto found = discovered(
        fleet_.snapshot(), {name, addr, {serial, "", "", {}}},
        [this] { return "made" + std::to_string(++made_); }, at(when), changed_);
    settle();
    return found;
  }
  Recognized lose(const std::string& name, const std::string& addr, const std::string& serial) {
    const auto found =
        disappeared(fleet_.snapshot(), {name, addr, {serial, "", "", {}}}, at(20), changed_);
    settle();
    return found;
  }
  void settle() { settle_conflicts(fleet_.snapshot(), changed_, at(10), changed_); }
  // The facts of a run on that node.
  void facts(const std::string& name, const Identity& seen) {
    Node& node = fleet_.node(name);
    Hardware h;
    h.serial = seen.serial;
    h.uuid = seen.uuid;
    h.macs = seen.macs;
    node.status.hardware = h;
    if (!seen.host_key.empty()) node.spec.ssh.host_key = seen.host_key;
    recognize_facts(fleet_.snapshot(), node.id, "job", at(30), changed_);
    changed_.insert(node.id);
    settle();
  }
  // The operator's word, as PATCH takes it.
  void patch(const std::string& name, const Json& spec) {
    Json body;
    body["spec"] = spec;
    const auto done = patch_node(fleet_.snapshot(), fleet_.node(name), body, at(40));
    ASSERT_TRUE(done) << done.error().line();
    settle();
  }
  bool has(const std::string& name, std::string_view type) {
    return has_condition(fleet_.node(name).status, type);
  }
  std::string reason(const std::string& name, std::string_view type) {
    const Condition* c = find_condition(fleet_.node(name).status, type);
    return c ? c->reason : "";
  }
  bool blocked(const std::string& name, bool leaves = false) {
    return identity_block(fleet_.node(name), leaves).has_value();
  }

  FleetBuilder fleet_;
  std::set<std::string> changed_;
  int made_ = 0;
};

}  // namespace clusterctl::fleet
