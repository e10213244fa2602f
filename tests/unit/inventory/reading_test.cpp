// Precedence, templates, mapped groups and the wording of refusals, without Ansible.
#include <format>

#include "base/strings.h"
#include "inventory/fixture.h"
#include "inventory/ssh_arguments.h"

namespace clusterctl::inventory {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

TEST_F(InventoryTest, ReadsVariablesInsideAndBeside) {
  write("inventory/hosts.yml", "service-master: {hosts: {m1: }}");
  write("inventory/group_vars/all.yml", "a: inner\nb: inner\n");
  write("group_vars/all.yml", "b: outer\nc: 1\nswarm_unlock_key: hunter2\n");
  const auto got = read_inventory(dir, settings);
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->globals,
            Json::parse(R"({"a":"inner","b":"outer","c":1,"swarm_unlock_key":"hunter2"})"));
  EXPECT_THAT(got->notes, IsEmpty());
  EXPECT_THAT(read_inventory(dir / "inventory/hosts.yml", settings)->notes,
              ElementsAre(HasSubstr("group_vars is left out: to read it too, give the folder")));
}

TEST_F(InventoryTest, TheOldNameOfASettingWins) {
  const auto got = read(R"(
all: {vars: {ansible_user: root, ansible_port: 22}}
service-master:
  hosts: {"m[1:3]": {ansible_ssh_user: deploy, ansible_ssh_port: "22"}})");
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->nodes[2].spec["ssh"], Json::parse(R"({"user":"deploy","port":22})"));
}

TEST_F(InventoryTest, TheLaterValueInTheFileWins) {
  for (
      const char* text :
      {"service-worker: {hosts: {n1: {v: 1}}}\nrack: {hosts: {n1: {v: 2}}}",
       R"({"service-worker": {"hosts": {"n1": {"v": 1}}}, "r\u0061ck": {"hosts": {"n1": {"v": 2}}}})"}) {
    const auto got = read(text);
    ASSERT_TRUE(got) << got.error().line();
    EXPECT_EQ(got->nodes[0].spec["vars"]["v"], 2);
  }
}

TEST_F(InventoryTest, ReadsOnlyTheVariableFilesThatAnsibleReads) {
  write("group_vars/all.yml", "a: 1\n");
  write("group_vars/all.yaml", "b: 2\n");
  write("group_vars/ungrouped/deep/er.yml", "c: 3\n");
  write("group_vars/databases.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162\n");
  const auto got = read("all: {hosts: {n1: }}\nservice-worker: {hosts: {n2: }}");
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->globals, (Json{{"a", 1}}));
  EXPECT_EQ(got->nodes[0].spec["vars"], (Json{{"c", 3}}));
  EXPECT_FALSE(got->nodes[1].spec.contains("vars"));
  EXPECT_THAT(got->notes, AllOf(Contains(HasSubstr("all.yaml is left out: Ansible reads only")),
                                Contains(HasSubstr("\"databases\" is left out: no such group"))));
}

TEST_F(InventoryTest, AWholeNumberIsNotTheFractionOfTheSameSize) {
  const auto got = read("all: {vars: {v: 1.0}}\nservice-worker: {hosts: {w1: }, vars: {v: 1}}");
  EXPECT_EQ(dump_json(got.value().nodes[0].spec.value("vars", Json())), R"({"v":1})");
}

TEST_F(InventoryTest, LeavesOutWhatTheControllerDecides) {
  const auto got = read(R"(
all:
  hosts: {localhost: {ansible_connection: local}}
  vars: {ansible_ssh_common_args: -o StrictHostKeyChecking=no -J ops@gate, ansible_become_pass: "{{ x }}"}
a: {hosts: {n1: }, vars: {ansible_group_priority: 10, v: a}}
service-worker: {hosts: {n1: {names: {0: abc}}}, vars: {v: worker}})");
  ASSERT_TRUE(got) << got.error().line();
  ASSERT_EQ(got->nodes.size(), 1u);
  EXPECT_EQ(got->nodes[0].spec["ssh"]["jump"], "ops@gate");
  EXPECT_EQ(got->nodes[0].spec["vars"], Json::parse(R"({"v":"a","names":{"0":"abc"}})"));
  EXPECT_THAT(got->notes, ElementsAre(HasSubstr("hosts.yml:6: the key 0 is kept as text"),
                                      StartsWith("localhost is left out"),
                                      HasSubstr("left out, except for its jump host"),
                                      StartsWith("ansible_become_pass is left out")));
}

TEST(SshArguments, GiveTheJumpHostOrAreRefused) {
  const std::map<std::string, std::string> cases{
      {"-o StrictHostKeyChecking=no -4", ""},
      {"-oProxyJump=a@b:22", "a@b:22"},
      {"-o 'proxyjump b'", "b"},
      {"-o ProxyJump=none", ""},
      {R"(-o ProxyCommand="ssh -i k -qW %h:%p -p 2200 -l ops gate")", "ops@gate:2200"},
      {"-J a,b", "refused"},
      {"-o ProxyCommand='nc -x socks %h %p'", "refused"},
      {"-p 2222", "refused"},
      {"-o User=x", "refused"},
      {"-o 'x", "refused"}};
  for (const auto& [text, jump] : cases) {
    const auto got = read_ssh_arguments(text);
    EXPECT_EQ(got ? got->jump : "refused", jump) << text;
  }
}

TEST_F(InventoryTest, ResolvesPlainReferencesForEachHost) {
  const auto got = read(R"(
all:
  vars:
    ansible_host: "{{ inventory_hostname }}.example.com"
    proxy: http://a
    env: {http_proxy: "{{ proxy }}:{{ port }}"}
    port: 3128
    copy: "{{port}}"
    docker_daemon_options: {tag: "{{.Name}}", kept: !unsafe "{{ port }}"}
service-worker: {hosts: {w1: , w2: {proxy: "http://b"}}})");
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->globals["env"]["http_proxy"], "http://a:3128");
  EXPECT_EQ(got->globals["copy"], 3128);
  EXPECT_EQ(got->globals["docker_daemon_options"],
            Json::parse(R"({"tag":"{{.Name}}","kept":"{{ port }}"})"));
  EXPECT_EQ(got->nodes[0].spec,
            Json::parse(R"({"addr":"w1.example.com","host_group":"service-worker"})"));
  EXPECT_EQ(got->nodes[1].spec["vars"]["env"]["http_proxy"], "http://b:3128");
}

TEST_F(InventoryTest, RefusesAnUnresolvedTemplateOnlyWhereARoleUsesIt) {
  const std::string hosts = "service-worker: {hosts: {w1: }}\nall:\n  vars:\n";
  EXPECT_THAT(error_of(hosts + "    env: {a: '{{ proxy }}'}"),
              StartsWith("hosts.yml:4: env holds a template that cannot be resolved: the "
                         "inventory does not define proxy"));
  EXPECT_THAT(error_of(hosts + "    env: '{{ a }}'\n    a: '{{ env }}'"), HasSubstr("circle"));
  EXPECT_EQ(read(hosts + "    other: '{{ proxy }}'")->globals["other"], "{{ proxy }}");
  std::string bomb = hosts + "    env: '{{ a0 }}'\n    a20: " + std::string(2000, 'x') + "\n";
  for (int i = 0; i < 20; ++i)
    bomb += std::format("    a{0}: '{{{{a{1}}}}}{{{{a{1}}}}}'\n", i, i + 1);
  EXPECT_THAT(error_of(bomb), HasSubstr("too large"));
}

TEST_F(InventoryTest, AValueThatIsMadeFromASecretIsOne) {
  const auto got = read(R"(
service-worker: {hosts: {w1: }}
all: {vars: {db_password: hunter2, url: "a:{{ db_password }}@b", vip_token: 10.0.0.9, service_vip: "{{ vip_token }}"}})");
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->globals["url"], (Json{{"__clusterctl_secret", "a:hunter2@b"}}));
  EXPECT_EQ(got->globals["service_vip"], "10.0.0.9");
  EXPECT_THAT(
      join(got->notes, "\n"),
      AllOf(Not(HasSubstr("hunter2")), HasSubstr("although they come from secrets: service_vip")));
}

TEST_F(InventoryTest, ProposesAndAppliesAMappingOfGroups) {
  const std::string text =
      "managers: {hosts: {m1: }}\nworkers: {hosts: {'w[1:3]': }}\nswarm_nodes: {children: "
      "{managers: , workers: }}";
  EXPECT_THAT(read(text)->notes,
              ElementsAre(AllOf(
                  StartsWith("m1, w[1-3] are in none of the host groups"),
                  testing::EndsWith("add -g managers=service-master -g workers=service-worker"))));
  settings.group_map = {{"managers", "service-master"}, {"all", "service-worker"}};
  const auto got = read(text);
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_THAT(got->notes, IsEmpty());
  EXPECT_EQ(got->nodes[0].spec["host_group"], "service-master");
  EXPECT_EQ(got->nodes[3].spec["host_group"], "service-worker");
  settings.group_map = {{"managers", "service-master"}, {"swarm_nodes", "service-worker"}};
  EXPECT_EQ(code_of(text), "two_host_groups");
  settings.group_map = {{"manager", "service-master"}};
  EXPECT_THAT(error_of(text), HasSubstr("did you mean \"managers\"?"));
}

TEST_F(InventoryTest, ReadsTheSavedOutputOfAnsibleInventory) {
  const auto got = read(R"({"_meta": {"hostvars": {"m1": {"ansible_host": "10.0.0.1"}}},
      "all": {"children": ["ungrouped", "service-master"], "vars": {"a": 1}},
      "service-master": {"children": ["rack"]}, "rack": {"hosts": ["m1"], "vars": {"b": 2}}})");
  ASSERT_TRUE(got) << got.error().line();
  EXPECT_EQ(got->globals, (Json{{"a", 1}}));
  EXPECT_EQ(got->nodes[0].spec,
            Json::parse(R"({"addr":"10.0.0.1","host_group":"service-master","vars":{"b":2}})"));
  EXPECT_EQ(code_of(R"({"_meta": {"hostvars": {}}, "g": {"hosts": {"n1": null}}})"), "wrong_type");
}

TEST_F(InventoryTest, OneFaultIsOneLineWithItsPlace) {
  const std::map<std::string, std::string> cases{
      {"g:\n  hosts:\n    a: {ansible_port: 1}\n    b: {ansible_port: x}",
       "hosts.yml:4: b: ansible_port: \"x\" is not a port"},
      {"g:\n  hosts: {'w[1:200]': }\n  vars:\n    ansible_user: a b",
       "hosts.yml:4: w[1-200]: ansible_user: \"a b\" is not a user name"},
      {"g:\n  hosts:\n    worker_01:", "hosts.yml:3: \"worker_01\" is not a valid node name"},
      {"g:\n  hosts:\n    w[1-3]:", "hosts.yml:3: host \"w[1-3]\": a range in an inventory needs"},
      {"g:\n  hosts:\n    - w1", "hosts.yml:2: \"hosts\" of the group \"g\" must be a mapping"},
      {"a: 1\nb: 2", "hosts.yml:1: the group \"a\" must hold hosts"},
      {"g:\n  vars:\n    a: {{ b }}", "hosts.yml:3:9: a key must be plain text (quote a value"},
      {"apiVersion: v1\nkind: Pod", "hosts.yml is a manifest of the kind \"Pod\""},
      {"- hosts: all", "hosts.yml is a playbook, not an inventory"}};
  for (const auto& [text, line] : cases) EXPECT_THAT(error_of(text), StartsWith(line));
}

TEST_F(InventoryTest, ARepositoryIsAnsweredWithItsInventory) {
  write("hosts.yml", host("m1"));
  write("requirements.yml", "- src: a.b\n");
  write("site.yml", "- hosts: all\n");
  const auto got = read_inventory(dir, settings);
  ASSERT_FALSE(got);
  EXPECT_THAT(got.error().message, HasSubstr("site.yml is a playbook"));
  EXPECT_EQ(got.error().hint, "give the inventory itself: " + (dir / "hosts.yml").string());
}

}  // namespace
}  // namespace clusterctl::inventory
