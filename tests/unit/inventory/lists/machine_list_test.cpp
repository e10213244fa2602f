// Lists of machines as spreadsheets, launchpad and k0sctl write them.
#include "inventory/machine_list_fixture.h"

namespace clusterctl::inventory {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(MachineListTest, EveryWayToSaveASheetGivesTheSameMachine) {
  const Json wanted =
      Json::parse(R"([{"name":"n1","identity":{"serial":"007","macs":["00:25:b5:00:00:1a"]},
      "spec":{"addr":"192.0.2.1","host_group":"service-master","labels":{"rack":"Süd 7"}}}])");
  const std::string header = "name,address,serial,mac,group,rack\n",
                    row = "n1,192.0.2.1,007,00:25:b5:00:00:1a,service-master,Süd 7\n";
  for (const std::string& text : std::vector<std::string>{
           header + row, "\xef\xbb\xbf" + header + row,
           "sep=;\r\nHost Name;IP-Address;Serial No.;MAC "
           "1;Role;Rack\r\nN1.;192.0.2.1/24;=\"007\";0025.B500.001A;Manager;S\xfc"
           "d 7\r\n",
           "Hostname\tIP (eth0)\tService Tag\tMAC\tHost "
           "Group\track\rn1\t192.0.2.1\t'007\t0:25:b5:0:0:1a\tSERVICE-MASTER\tSüd\u00a07",
           "\"name\", \"IP\nAddress\", \"S/N\", \"mac\", \"group\", \"rack\"\n \"n1\" , 192.0.2.1 "
           ",007,00 25 B5 00 00 1A,master,\"Süd\n7\"\n",
           "Machines of hall 2,,,\nName,The export\n\n" + header + ",,,,,\n" + row + header +
               "Total,1,,,,\n",
           ";name;address;;serial;mac;group;rack;\n;n1;192.0.2.1;;007;0025b500001a;manager;Süd "
           "7;\n;1;;;;;;;\n",
           "# " + header + "#n0,192.0.2.9,,,,\n" + row, "```csv\n" + header + row + "```\n"})
    EXPECT_EQ(entries(text), wanted) << text;
}

TEST_F(MachineListTest, AnInventoryIsNeverTakenForATable) {
  for (const char* text :
       {"# name, address, role\nw1 ansible_host=192.0.2.1 disks=a,b\n", "; name;ip\nw1\nw2\n",
        "# name,ip\n[workers]\nw1\n", "name\nserver\nw1\n",
        "host\tansible_host=192.0.2.1\nw2\tansible_host=192.0.2.2\n",
        "server\t# the old one\nnode\t# new\n", "# name\taddress\nw1\t# first\n",
        "w1 # a, b\nw2 # c, d\n", "[all:vars]\ncolumns=name,ip\n", "w[1:3]\n", "",
        "all:\n  vars:\n    columns: [name, ip, serial]\n",
        "all:\n  vars:\n    text: |\n      name,ip\n      n1,192.0.2.1\n",
        "# name, ip\nall: {hosts: {n1: , n2: }}\n",
        "{\"all\": {\"vars\": {\"x\": [\n\"name\", \"ip\",\n\"a\", \"b\"]}}}",
        "all: {vars: {api: launchpad.mirantis.com/mke/v1.4}, hosts: {n1: }}\n"})
    EXPECT_FALSE(read(text)) << text;
  EXPECT_FALSE(read("[workers]\nw1\n", "hosts.csv"));
}

TEST_F(MachineListTest, ASpoiltValueIsRefusedWithItsLine) {
  for (const auto& [column, value] :
       std::vector<std::pair<std::string, std::string>>{{"serial", "1.23E+11"},
                                                        {"serial", "1,23E+11"},
                                                        {"serial", "12345.0"},
                                                        {"serial", "1,234,567"},
                                                        {"serial", "#REF!"},
                                                        {"mac", "1.12233E+11"},
                                                        {"mac", "1122334455"},
                                                        {"mac", "112.233.445.566"},
                                                        {"ip", "192168100101"},
                                                        {"ip", "192,168,100,101"},
                                                        {"ip", "192.168.001.010"},
                                                        {"port", "2.222"},
                                                        {"port", "22.5"},
                                                        {"ssh port", "Gi1/0/1"}}) {
    EXPECT_THAT(refusal(std::format("name;{}\n\nn1;{}\n", column, value)),
                HasSubstr(std::format("line 3: \"{}\" in the column \"{}\"", value, column)));
  }
  const Json taken = entries("name;ip;port;serial;asset\nn1;192.0.2.1;2222,0;12E45;4,5E+12\n");
  EXPECT_EQ(taken[0]["spec"]["ssh"]["port"], 2222);
  EXPECT_EQ(taken[0]["identity"]["serial"], "12E45");
  EXPECT_THAT(notes_, HasSubstr("line 2: the label asset is taken as it stands"));
  EXPECT_THAT(notes_, HasSubstr("\"port\" as the SSH port"));
}

TEST_F(MachineListTest, OtherMistakesAreNamed) {
  EXPECT_THAT(refusal("name,ip\nn1,192.0.2.1\nN1,192.0.2.2\n"),
              HasSubstr("line 3: the name n1 is also that of line 2"));
  EXPECT_THAT(refusal("name,mac\nn1,0025b500001a\nn2,00-25-B5-00-00-1A\n"),
              HasSubstr("line 3: the MAC address 00:25:b5:00:00:1a is also"));
  EXPECT_THAT(refusal("name,ip\nn1,\"192.0.2.1\nn2,192.0.2.2\n"),
              HasSubstr("line 2: a double quote is never closed"));
  EXPECT_THAT(refusal("name,room,ip\nn1,hall 2, left,192.0.2.1\n"),
              HasSubstr("line 2: the row has 4 cells, but the header has 3"));
  EXPECT_THAT(refusal("name,ip,IP\nn1,192.0.2.1,192.0.2.2\n"),
              HasSubstr("columns 2 and 3 both mean \"IP\""));
  EXPECT_THAT(refusal("n1,192.0.2.1\nn2,192.0.2.2\n"), HasSubstr("no row has a title"));
  EXPECT_THAT(refusal("name,ip\n"), HasSubstr("lists no machines"));
  EXPECT_THAT(refusal("", "empty.csv"), HasSubstr("lists no machines"));
  for (const char* bytes : {"PK\x03\x04..xl/workbook.xml",
                            "PK\x03\x04..mimetypeapplication/vnd.oasis.opendocument.spreadsheet"})
    EXPECT_THAT(refusal(bytes), HasSubstr("save the sheet as CSV"));
}

TEST_F(MachineListTest, PasswordsNeverBecomeLabels) {
  const Json read = entries(
      "name,ip,iLO Password,root pw,Kennwort,API key,console,BMC MAC,IP (iLO),Größe,\n"
      "n1,192.0.2.1,s3cret,s3cret,s3cret,s3cret,https://"
      "a:s3cret@bmc,00:25:b5:00:00:1a,198.51.100.1,2U,x\n");
  EXPECT_EQ(read[0]["spec"]["labels"],
            Json::parse(R"({"bmc-mac":"00:25:b5:00:00:1a","ip-ilo":"198.51.100.1"})"));
  EXPECT_THAT(
      notes_,
      HasSubstr(R"(left out: "iLO Password", "root pw", "Kennwort", "API key", "console")"));
  EXPECT_THAT(notes_, HasSubstr("\"Größe\", column 11"));
  EXPECT_THAT(notes_ + read.dump(), Not(HasSubstr("s3cret")));
  EXPECT_THAT(refusal("name,rack,password\nn1,s3cret\n"),
              testing::AllOf(HasSubstr("line 2: the row has 2 cells"), Not(HasSubstr("s3cret"))));
}

TEST_F(MachineListTest, ARowMayLackItsNameOrAddress) {
  group_map_ = {{"DB", "service-worker"}};
  EXPECT_EQ(entries("name,ip,role\n,192.0.2.1,db\nn2,-,web\nsee the wiki,,\n"), Json::parse(R"([
      {"if_new":{"name_prefix":"worker"},"spec":{"addr":"192.0.2.1","host_group":"service-worker"}},
      {"name":"n2","if_new":{"spec":{"addr":"n2"}},"spec":{}}])"));
  EXPECT_THAT(notes_,
              testing::AllOf(HasSubstr("the machines of \"web\" get no host group"),
                             HasSubstr("no address is given for n2"), HasSubstr("line 4 of")));
  EXPECT_EQ(entries("name,host\nn1,n1.example.com\n")[0]["spec"]["addr"], "n1.example.com");
  group_map_ = {{"all", "service-worker"}};
  EXPECT_EQ(entries("ip\n192.0.2.1\n")[0]["spec"]["host_group"], "service-worker");
  EXPECT_EQ(entries("hostname\nn1\n", "one.CSV")[0]["name"], "n1");
}

TEST_F(MachineListTest, EveryVersionOfLaunchpadAndK0sctlGivesTheSameHost) {
  const Json wanted = Json::parse(R"([{"if_new":{"name_prefix":"manager"},
      "spec":{"addr":"192.0.2.1","host_group":"service-master","ssh":{"user":"ops","port":2222}}}])");
  ::setenv("CLUSTERCTL_TEST_OCTET", "1", 1);
  for (const std::string& text :
       {launchpad(
            "  - {role: manager, address: 192.0.2.1, user: ops, sshPort: 2222, sshKeyPath: k}\n",
            "launchpad.mirantis.com/v1beta1"),
        launchpad("  - {role: manager, address: 192.0.2.1, ssh: {user: ops, port: 2222}}\n",
                  "launchpad.mirantis.com/v1"),
        launchpad("  - role: manager\n    ssh:\n      address: 192.0.2.$CLUSTERCTL_TEST_OCTET\n    "
                  "  user: ${CLUSTERCTL_TEST_UNSET:-ops}\n      port: \"2222\"\n"),
        "login: &login {user: ops, port: 2222}\n" +
            launchpad("  - role: manager\n    ssh:\n      <<: *login\n      address: 192.0.2.1\n"),
        "kind: Secret\n---\n" +
            launchpad("  - {role: controller+worker, openSSH: {address: 192.0.2.1, user: ops, "
                      "port: 2222}}\n",
                      "k0sctl.k0sproject.io/v1beta1") +
            "---\nkind: ClusterConfig\n"})
    EXPECT_EQ(entries(text), wanted) << text;
}

TEST_F(MachineListTest, LaunchpadNamesWhatIsNotTakenAndShowsNoSecret) {
  const Json read = entries(launchpad(
      R"(  - {role: msr, ssh: {address: R1.example.com, keyPath: k, bastion: {address: "fd00::1", user: j, port: 22}}}
  - {role: dtr, ssh: {address: 192.0.2.2}, environment: {TOKEN: s3cret}, privateInterface: ens5}
  - {role: worker, winRM: {address: 192.0.2.3, password: s3cret}}
  mke: {adminPassword: s3cret$UNSET}
)"));
  EXPECT_EQ(read, Json::parse(R"([
      {"if_new":{"name":"r1.example.com","spec":{"capabilities":["dtr-controller"]}},
       "spec":{"addr":"R1.example.com","host_group":"service-worker","ssh":{"jump":"j@[fd00::1]:22"}}},
      {"if_new":{"name_prefix":"registry","spec":{"capabilities":["dtr-replica"]}},"spec":{"addr":"192.0.2.2","host_group":"service-worker"}}])"));
  EXPECT_THAT(notes_,
              testing::AllOf(HasSubstr("and not spec.mke, environment, keyPath"),
                             HasSubstr("the variable control_interface"),
                             HasSubstr("host 3 is left out: Windows"), Not(HasSubstr("s3cret"))));
  for (const std::string start : {"!", "*"})
    EXPECT_THAT(refusal(launchpad("  mke:\n    adminPassword: " + start + "s3cret\n")),
                testing::AllOf(HasSubstr("line 6"), Not(HasSubstr("s3cret"))));
  EXPECT_THAT(refusal(launchpad("  - {role: worker, ssh: {address: $CLUSTERCTL_TEST_UNSET}}\n")),
              HasSubstr("host 1: address needs the environment variable CLUSTERCTL_TEST_UNSET"));
  EXPECT_THAT(refusal(launchpad("  - {role: worker}\n")),
              HasSubstr("host 1: ssh.address is missing"));
}

}  // namespace
}  // namespace clusterctl::inventory
