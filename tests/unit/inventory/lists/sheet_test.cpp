// Sheets as NetBox and other registers write them: the guesses, and the choice of rows.
#include "inventory/machine_list_fixture.h"

namespace clusterctl::inventory {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class SheetTest : public MachineListTest {
 protected:
  // Returns the spec of the first machine, or the refusal.
  Json spec(const std::string& text) {
    const Json all = entries(text);
    return all.is_array() ? all[0]["spec"] : all;
  }

  std::string names(const std::string& text) {
    const Json all = entries(text);
    if (!all.is_array()) return plain_text(all);
    std::vector<std::string> out;
    for (const Json& entry : all) out.push_back(entry.value("name", "?"));
    return join(out, " ");
  }

  const std::string devices_ =
      "Name,Status,Rack,Role,Type,Platform,IP Address\n"
      "s1,Active,R1,Server,R650,Debian 12,192.0.2.1/24\n"
      "s2,Burn-in,R2,Database server,R650,,192.0.2.2/24\n"
      "fw1,Active,R1,Firewall,PA-440,,192.0.2.254/24\n"
      "core1,Active,R1,Core,N9K,Cisco NX-OS,192.0.2.253/24\n"
      "con1,Active,R1,Console Server,CM7116,,192.0.2.252/24\n"
      "Panel 3 (left),Active,R1,Patch Panel,,,\n"
      "Tray (top),Active,R1,Misc,,,\n"
      "Unnamed device,Active,R1,PDU,AP7901,,\n";
};

TEST_F(SheetTest, AllDataOfNetBoxGivesTheLabelsOfThePlaceAndTheIpv4Address) {
  const Json read = entries(
      "Name,Status,Tenant,Site,Rack,Role,IP Address,ID,Serial number,Position,IPv4 Address,OOB IP,"
      "Comments,Tags,Created,Last updated,Console ports,Interfaces\r\n"
      "\"\n    s1\n\",Active,—,Oslo,R1,Swarm worker,2001:db8::1/64,7,AB1,12,192.0.2.1/24,"
      "203.0.113.1/24,\"a\nb\",\"x,y\",2026-01-02,2026-01-02T10:00:00.123+00:00,0,4\r\n");
  EXPECT_EQ(read, Json::parse(R"([{"name":"s1","identity":{"serial":"AB1"},
      "spec":{"addr":"192.0.2.1","host_group":"service-worker","labels":{
      "site":"Oslo","rack":"R1","position":"12","ipv4-address":"192.0.2.1/24",
      "oob-ip":"203.0.113.1/24","tags":"x,y"}}}])"));
  EXPECT_EQ(guessed_, "addr");
}

TEST_F(SheetTest, OtherRegistersAndLanguagesGiveNameAndAddress) {
  for (const char* text :
       {"Name,Status,Site,Cluster,Role,Device,VCPUs,Memory,IP Address\nn1,Active,,c1,,esx1,2.00,"
        "4096,192.0.2.1/24\n",
        "Nom;Statut;Rôle;Adresse IP\nn1;Actif;Serveur;192.0.2.1/24\n",
        "Nombre|Estado|Rol|Dirección IP\nn1|Activo|Servidor|192.0.2.1/24\n",
        "name,type,in_service,ip_addresses\nn1,physical,true,\"fd00::1, 192.0.2.1, 192.0.2.9\"\n",
        "Name;Entity;Status;User;Networking - IP\nn1;Root;In use;jdoe;\"127.0.0.1\nfe80::1\n"
        "172.17.0.1\n192.0.2.1\"\n",
        "Asset Name,Asset Tag,Category,Status,Username,Address,IP\nn1,7,Servers,Ready to Deploy "
        "(deployed),jdoe,1 Main St,192.0.2.1\n",
        "Name,Hostname,Primary IP Address\nThe (old) web server,n1,192.0.2.1\n",
        "HOSTNAME,ADMIN_IP,BMC_IP,Gateway\nn1,192.0.2.1,203.0.113.1,192.0.2.254\n"}) {
    EXPECT_EQ(names(text), "n1") << text;
    EXPECT_EQ(spec(text)["addr"], "192.0.2.1") << text;
    EXPECT_FALSE(spec(text).contains("ssh")) << text;
    EXPECT_THAT(notes_, Not(HasSubstr("warning"))) << text;
  }
}

TEST_F(SheetTest, TheTablesOfMarkdownAndTerminalsAreRead) {
  for (const char* text :
       {"name,ip\n----,--\nn1,192.0.2.1\n", "| name | ip |\n|:--|--:|\n| **n1** | `192.0.2.1` |\n",
        "+----+----+\n| name | ip |\n+====+====+\n| n1 | 192.0.2.1 |\n+----+----+\n"}) {
    EXPECT_EQ(entries(text), Json::parse(R"([{"name":"n1","spec":{"addr":"192.0.2.1"}}])")) << text;
    EXPECT_EQ(notes_, "") << text;
  }
}

TEST_F(SheetTest, ValuesDecideWhatAColumnHolds) {
  EXPECT_EQ(
      entries("hostname,admin_mac,bmc_mac\nn1,02:00:00:00:00:01,02:00:00:00:00:02\n")[0]["identity"]
                                                                                     ["macs"],
      Json::array({"02:00:00:00:00:01"}));
  EXPECT_EQ(spec("name,group,role\nn1,prod,manager\n"),
            Json::parse(R"({"host_group":"service-master","labels":{"group":"prod"}})"));
  EXPECT_EQ(spec("name,type\nn1,worker\n"),
            Json::parse(R"({"host_group":"service-worker","labels":{"type":"worker"}})"));
  EXPECT_EQ(spec("name,labels\nn1,type=worker|disk=ssd\n")["labels"].size(), 2u);
  EXPECT_EQ(spec("name,labels\nn1,match=a|b\n")["labels"]["match"], "a|b");
  EXPECT_EQ(entries("name,ip\nWeb 01,192.0.2.1\n")[0]["if_new"]["name"], "web-01");
  EXPECT_EQ(names("vm,host\nn1,esx1\nn2,esx1\n"), "n1 n2");
  EXPECT_FALSE(spec("name,host\nn1,esx1\nn2,esx1\n").contains("addr"));
}

TEST_F(SheetTest, WhatMayBelongToABmcOrASwitchIsNotTaken) {
  for (const auto& [text, option] : std::vector<std::pair<std::string, std::string>>{
           {"Name,Health,Management IP\nn1,Healthy,203.0.113.1\n", "'Management IP=address'"},
           {"name,eth0,eth1\nn1,192.0.2.1,198.51.100.1\n", "eth0=address, --column eth1=address"},
           {"name,ilo ip,username,password\nn1,203.0.113.1,root,x\n", "username=user"},
           {"name,user\nn1,Administrator\n", "user=user"},
           {"name,switch,port\nn1,sw1,12\n", "port=port"},
           {"name,port\nn1,Gi1/0/1\n", "port=port"}}) {
    const Json read = spec(text);
    EXPECT_TRUE(read.is_object() && !read.contains("addr") && !read.contains("ssh")) << text;
    EXPECT_THAT(notes_, HasSubstr("--column " + option));
  }
  EXPECT_EQ(spec("name,mgmt ip,rack\nn1,192.0.2.1,r1\n")["addr"], "192.0.2.1");
}

TEST_F(SheetTest, AGuessIsMarkedUntilAnOptionNamesTheColumn) {
  const std::string text = "name,private ip,user,port\nn1,192.0.2.1,ops,2222\n";
  const Json guessed = spec(text);
  EXPECT_EQ(guessed_, "addr ssh.port ssh.user");
  columns_ = {"Private-IP=address", "3=user", "port=port"};
  EXPECT_EQ(spec(text), guessed);
  EXPECT_EQ(guessed_, "");
}

TEST_F(SheetTest, OptionsGiveColumnsTheirMeaning) {
  columns_ = {"Kiste=name", "Netz=address", "IP=ignore", "Größe=label:size"};
  EXPECT_EQ(entries("Kiste;Netz;IP;Größe\nn1;192.0.2.1;203.0.113.1;2U\n"),
            Json::parse(R"([{"name":"n1","spec":{"addr":"192.0.2.1","labels":{"size":"2U"}}}])"));
  columns_ = {"Ip6=address"};
  EXPECT_THAT(refusal("name,ip\nn1,192.0.2.1\n"),
              AllOf(HasSubstr("has no column \"Ip6\""), HasSubstr("it has \"name\", \"ip\"")));
  for (const char* bad : {"", "ip", "=name", "ip=adress", "ip=label:", "ip=label:a b"})
    EXPECT_FALSE(read_sheet_options({bad}, {})) << bad;
  for (const char* bad : {"", "Role", "Role=", "Role!= ", "=x", "!=x", "Role=a,"})
    EXPECT_FALSE(read_sheet_options({}, {bad})) << bad;
}

TEST_F(SheetTest, RowsThatAreNoServersAreLeftOutAndNamed) {
  EXPECT_EQ(names(devices_), "s1 s2");
  EXPECT_THAT(notes_, AllOf(HasSubstr("fw1 (Firewall), core1 (Cisco NX-OS), con1 (Console Server), "
                                      "\"Panel 3 (left)\" (Patch Panel), \"Tray (top)\" (Misc), "
                                      "line 9 (PDU)"),
                            HasSubstr("as in -g Server=service-worker"),
                            HasSubstr("not active: s2 (Burn-in); to leave them out, add "
                                      "--where Status=Active")));
  group_map_ = {{"firewall", "service-worker"}};
  EXPECT_EQ(names(devices_), "fw1 s1 s2");
  EXPECT_THAT(refusal("name,role\nsw1,Switches\n"), HasSubstr("no row is a server: sw1"));
}

TEST_F(SheetTest, ColumnsThatDisagreeAreNamedAndTheAdvisedOptionSettlesIt) {
  for (const auto& [text, ours, other] : std::vector<std::array<std::string, 3>>{
           {"vmid,vm_name,node,ip\n101,n1,pve1,192.0.2.1\n", "vm_name=name", "node"},
           {"vmid,vm_name,node,ip\n101,n1,pve1,192.0.2.1\n102,n2,pve1,192.0.2.2\n", "vm_name=name",
            "node"},
           {"VMName,ComputerName,IP\nn1,hv1,192.0.2.1\n", "VMName=name", "ComputerName"},
           {"VM,Server,IP\nn1,hv1,192.0.2.1\n", "VM=name", "Server"},
           {"Guest,Host,IP\nn1,hv1,192.0.2.1\n", "Guest=name", "Host"},
           {"Name,State,Host,Guest IP Address\nn1,Powered On,esx1.example.com,192.0.2.1\n",
            "Guest IP Address=address", "Host"},
           {"Name,Host,LAN\nn1,203.0.113.1,192.0.2.1\n", "LAN=address", "Host"},
           {"VM,Host IP,eth0\nn1,203.0.113.1,192.0.2.1\n", "eth0=address", "Host IP"},
           {"Name,IP,VM IP\nn1,203.0.113.1,192.0.2.1\n", "VM IP=address", "IP"}}) {
    columns_ = {};
    EXPECT_THAT(refusal(text), AllOf(HasSubstr(ours), HasSubstr('"' + other + '"'))) << text;
    columns_ = {ours};
    EXPECT_THAT(names(text), testing::StartsWith("n1")) << text;
    EXPECT_EQ(spec(text)["addr"], "192.0.2.1") << text;
  }
}

TEST_F(SheetTest, NothingOfAHypervisorBecomesTheGuestsOwn) {
  for (const char* text : {"vmid,node,ip\n101,pve1,192.0.2.1\n", "VM,Host IP\nn1,203.0.113.1\n",
                           "Name,Host\nn1,esx1.example.com\n"})
    EXPECT_THAT(refusal(text), HasSubstr("if it is the node's own")) << text;
  const Json guest = entries("VM,Host,Host MAC\nn1,203.0.113.1,02:00:00:00:00:01\n")[0];
  EXPECT_FALSE(guest["spec"].contains("addr") || guest.contains("identity"));
  EXPECT_EQ(names("vmid,name,node,ip\n101,n1,pve1,192.0.2.1\n"), "n1");
}

TEST_F(SheetTest, ColumnsThatAgreeOrHaveAPlainTitleNeedNoOption) {
  EXPECT_EQ(names("hostname,fqdn,ipv4,ipv6\nN1,n1.example.com,192.0.2.1,2001:db8::1\n"), "n1");
  EXPECT_THAT(notes_, Not(HasSubstr("differ")));
  EXPECT_EQ(spec("name,ip,public ip\nn1,192.0.2.1,203.0.113.1\n")["addr"], "192.0.2.1");
  EXPECT_THAT(notes_, HasSubstr("unless you add --column 'public ip=address'"));
}

TEST_F(SheetTest, ASubheadingIsLeftOutAndANameAloneIsAMachine) {
  const auto around = [](const std::string& row) {
    return "name,address,role,rack\nn1,192.0.2.1,worker,r1\n" + row + "\nn2,192.0.2.2,worker,r1\n";
  };
  for (const char* row : {"Basement,,,", "basement", "RACK2,,,", "Büro:,,,", ",Basement,,",
                          "Basement,Basement,Basement,Basement"}) {
    EXPECT_EQ(names(around(row)), "n1 n2") << row;
    EXPECT_THAT(notes_, HasSubstr("line 3")) << row;
  }
  for (const std::string name : {"n3", "web7", "web.example.com"})
    EXPECT_EQ(names(around(name + ",,,")), "n1 n2 " + name);
  EXPECT_EQ(names("no,name,ip,site\n1,n1,192.0.2.1,a\n2,Basement,,a\n3,n2,192.0.2.2,a\n4,n3,,a\n"),
            "n1 n2 n3");
  EXPECT_EQ(names("name,rack\nalpha,r1\nbeta,\ngamma,r2\n"), "alpha beta gamma");
}

TEST_F(SheetTest, AnInactiveRowIsLeftOutUnlessWhereAsksForIt) {
  const std::string text = "ID,Name,Status\n1,n1,Active\n2,n2,Offline\n3,n3,Planned\n4,n4,\n";
  EXPECT_EQ(names(text), "n1 n4");
  EXPECT_THAT(notes_, HasSubstr("--where 'Status=*': n2 (Offline), n3 (Planned)"));
  EXPECT_FALSE(spec(text).contains("labels"));
  EXPECT_THAT(refusal("Name,State\nn1,Powered Off\n"), HasSubstr("no server is active: n1"));
  where_ = {"Status=*"};
  EXPECT_EQ(names(text), "n1 n2 n3 n4");
  where_ = {"Status=Offline"};
  EXPECT_EQ(names(text), "n2");
}

TEST_F(SheetTest, WhereChoosesRows) {
  for (const auto& [where, wanted] : std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"status=active"}, "s1"},
           {{"Rack=R1,R2", "Name=s*"}, "s1 s2"},
           {{"Rack=R1", "Rack=R2"}, "s1 s2"},
           {{"Rack!=R1"}, "s2"},
           {{"Role=Firewall"}, "fw1"}}) {
    where_ = where;
    EXPECT_EQ(names(devices_), wanted) << where[0];
  }
  where_ = {"Status=Burn-in"};
  EXPECT_EQ(names(devices_), "s2");
  EXPECT_THAT(notes_, AllOf(HasSubstr("left out: s1, fw1"), Not(HasSubstr("warning"))));
  where_ = {"tags=swarm"};
  EXPECT_EQ(names("name,tags\nn1,\"a,swarm\"\nn2,swarm-old\n"), "n1");
  where_ = {"Rack=R9"};
  EXPECT_THAT(refusal(devices_), AllOf(HasSubstr("no row fits"), HasSubstr("\"R1\", \"R2\"")));
  where_ = {"password=x"};
  EXPECT_THAT(refusal("name,password\nn1,s3cret\n"), Not(HasSubstr("s3cret")));
}

}  // namespace
}  // namespace clusterctl::inventory
