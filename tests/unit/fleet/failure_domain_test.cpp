// A node's failure domain comes from its label, a scan or DMI, and never from a placeholder.
#include "fleet/failure_domain.h"

#include <gtest/gtest.h>

#include "fakes/fleet_builder.h"
#include "fleet/node_json.h"

namespace clusterctl::fleet {
namespace {

Node blade_in(const std::string& chassis) {
  Node node = make_node("n1", 1);
  Hardware& hardware = node.status.hardware.emplace();
  hardware.vendor = "Cisco Systems Inc";
  hardware.model = "UCSB-B200-M4";
  hardware.chassis = chassis;
  return node;
}

std::string domain_words(const Node& node) {
  const auto d = failure_domain(node);
  return d ? d->name + " " + std::string(d->source) + " " + d->chassis + "/" + d->slot : "none";
}

TEST(FailureDomain, TheLabelComesBeforeTheScanAndTheScanBeforeDmi) {
  EXPECT_EQ(domain_words(make_node("n1", 1)), "none");
  Node node = blade_in(" FOX1 ");
  EXPECT_EQ(domain_words(node), "FOX1 dmi FOX1/");
  EXPECT_EQ(domain_key(node), "fox1");
  node.status.machine.emplace().slot = "4";
  EXPECT_EQ(domain_words(node), "FOX1 dmi FOX1/");
  node.status.machine->chassis = "FOX2";
  EXPECT_EQ(domain_words(node), "FOX2 scan FOX2/4");
  node.spec.labels["failure_domain"] = "a";
  EXPECT_EQ(domain_words(node), "a label FOX2/4");
  for (const char* missing : {"", "None"}) {
    node.spec.labels["failure_domain"] = missing;
    EXPECT_EQ(domain_words(node), "FOX2 scan FOX2/4");
  }
}

TEST(FailureDomain, APlaceholderIsNoDomain) {
  for (const char* serial :
       {"", " ", "Not Specified", "To be filled by O.E.M.", "To Be Filled By OEM", "0123456789",
        "0123456789AB", "123456", "None", "N/A", "0", "........", "Default string",
        "Chassis Serial Number", "SerialNumber", "No Asset Tag", "01234567890123456789AB"}) {
    Node node = blade_in(serial);
    node.status.machine.emplace().chassis = serial;
    EXPECT_EQ(domain_words(node), "none") << serial;
  }
}

TEST(FailureDomain, TheChassisOfAVirtualMachineIsNoDomain) {
  for (const auto& [vendor, model] : {std::pair{"Microsoft Corporation", "Virtual Machine"},
                                      {"QEMU", "Standard PC (Q35 + ICH9, 2009)"},
                                      {"VMware, Inc.", "VMware7,1"},
                                      {"Xen", "HVM domU"}}) {
    Node node = blade_in("7783-7084-3265-9085-8269-3286-77");
    node.status.hardware->vendor = vendor;
    node.status.hardware->model = model;
    EXPECT_EQ(domain_words(node), "none") << vendor;
    node.spec.labels["failure_domain"] = "host7";
    EXPECT_EQ(domain_words(node), "host7 label /");
  }
}

TEST(FailureDomain, TheScannedMachineIsStoredAndOldRecordsHaveNone) {
  Node node = blade_in("FOX1");
  EXPECT_FALSE(to_store(node)["status"].contains("machine"));
  EXPECT_EQ(node_from_json(to_store(node)).value_or(Node()), node);
  node.status.machine = ScannedMachine{"dom1",
                                       "UCSB-B200-M4",
                                       "blade",
                                       "sys/chassis-2/blade-4",
                                       "FOX2",
                                       "4",
                                       "org-root/ls-n1",
                                       "on",
                                       at(5),
                                       {{"F0185", "major", "a DIMM fails"}}};
  EXPECT_EQ(node_from_json(to_store(node)).value_or(Node()), node);
}

}  // namespace
}  // namespace clusterctl::fleet
