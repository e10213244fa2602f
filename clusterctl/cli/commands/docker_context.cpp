// The command `docker-context` lets Docker on a workstation reach the cluster.
// packaging/docker-context does the work, so that a workstation needs no clusterctl.
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <format>
#include <map>

#include "base/process.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {

extern const std::string_view kDockerContextScript;  // packaging/docker-context

namespace {

using ScriptValues = std::map<std::string, std::string>;

// Such a word is safe in ssh's files, in a URL and in a path, and no program takes it for an
// option.
bool is_plain_word(std::string_view word, std::string_view signs) {
  const auto is_plain = [&](unsigned char c) {
    return std::isalnum(c) != 0 || signs.contains(static_cast<char>(c));
  };
  return !word.empty() && word.size() <= 253 && word[0] != '-' && word[0] != '.' &&
         std::ranges::all_of(word, is_plain);
}

std::string quoted_for_sh(std::string_view value) {
  return "'" + join(split(value, '\''), "'\\''") + "'";
}

// Returns one line for each machine behind the address: its name, address, port and host key.
Result<std::string> host_lines(const Json& context) {
  std::string out;
  for (const Json& host : field(context, "hosts")) {
    const std::string name = text(host, "name"), addr = text(host, "addr");
    if (!is_plain_word(name, "._-") || !is_plain_word(addr, ".:_-"))
      return fail(Code::kInvalid, "bad_value", std::format("{} has no usable address", name));
    out += std::format("{} {} {} {}\n", name, addr, number(field(host, "port")),
                       plain_ssh_key(text(host, "host_key")).value_or(""));
  }
  return out;
}

// The workstation may need another way than the controller, so this is only named.
std::string jump_host_of(const Json& context) {
  for (const Json& host : field(context, "hosts")) {
    if (host.contains("jump")) return text(host, "jump");
  }
  return "";
}

// The script comes through a descriptor, because it holds the registry's password.
Result<int> run_script(Session& session, const std::string& script) {
  const Fd file(::memfd_create("docker-context", MFD_CLOEXEC));
  if (!file.valid()) return fail(errno_error("create", "the script"));
  if (auto written = write_all(file.get(), script); !written) return fail(written.error());
  ProcessSpec spec;
  spec.argv = {"/bin/sh", "/dev/fd/3"};
  spec.env = session.env;
  spec.output = session.quiet ? -1 : STDOUT_FILENO;
  spec.keep = {{STDERR_FILENO, STDERR_FILENO}, {file.get(), 3}};
  const auto pid = spawn(spec);
  if (!pid) return fail(pid.error());
  const auto ended = wait_process(*pid);
  if (!ended) return fail(ended.error());
  return ended->signal == 0 ? ended->code : kExitInternal;
}

int show_what_is_written(Session& session, const Json& context, const ScriptValues& values) {
  std::vector<std::string> hosts;
  for (const Json& host : field(context, "hosts")) hosts.push_back(text(host, "name"));
  session.line(std::format("the Docker context {} would lead to {}@{}", values.at("name"),
                           values.at("user"), values.at("address")));
  session.line(std::format(
      "~/.ssh/clusterctl would get the host keys of {}, and ~/.ssh/config would include it",
      join(hosts, ", ")));
  const Json& registry = field(context, "registry");
  if (!text(registry, "ca").empty())
    session.line("~/.docker/certs.d would get the CA of " + text(registry, "address"));
  if (field(registry, "has_login") == true)
    session.line("an admin would be logged in at " + text(registry, "address"));
  return kExitOk;
}

class DockerContextCommand final : public Command {
 public:
  DockerContextCommand()
      : Command("docker-context", "Let Docker on your workstation reach the cluster") {
    details =
        "Makes a Docker context that logs in by SSH at the virtual address, and tries it on\n"
        "each manager. The managers' host keys go to ~/.ssh/clusterctl, which ~/.ssh/config\n"
        "then includes. If the cluster has a registry, you also get its CA, and an admin gets\n"
        "its login. Run it again when the managers have changed.\n\n"
        "The account must be in the variable docker_users, and accept your SSH key on each\n"
        "manager. -o json prints the address, the keys and the CA, and changes nothing.\n\n"
        "Examples:\n"
        "  clusterctl docker-context prod --user ann\n"
        "  ssh ann@controller clusterctl docker-context prod --script | sh";
  }
  void options(Options& o) override {
    o.argument("NAME", name_,
               "name of the Docker context; default: the cluster's name, or clusterctl", false);
    o.value("--user", "NAME", user_,
            "account on the nodes; default: yours or the only one in docker_users");
    o.value("--node", "NAME", node_, "lead to this node, as docker exec needs for its containers");
    o.flag("--use", use_, "make it Docker's current context");
    o.flag("--script", script_, "print a shell script for a workstation without clusterctl");
    o.flag("--plan", plan_, "show what would be done without doing it");
  }

  Result<int> run(Session& session) override {
    Query query;
    if (!node_.empty()) query.emplace_back("node", node_);
    const auto context = session.get("/v1/docker-context", query);
    if (!context) return fail(context.error());
    if (session.structured()) {
      session.data(*context);
      return kExitOk;
    }
    auto values = values_of(session, *context);
    if (!values) return fail(values.error());
    session.warnings(*context);
    if ((plan_ || script_) && !values->at("jump").empty()) {
      session.note(
          std::format("note: the controller uses a jump host; if your workstation needs it too, "
                      "add `ProxyJump {}` under `Host {}` in ~/.ssh/config",
                      values->at("jump"), values->at("address")));
    }
    if (plan_) return show_what_is_written(session, *context, *values);
    if (auto added = add_registry(session, field(*context, "registry"), *values); !added)
      return fail(added.error());
    std::string script = std::string(kDockerContextScript) + "\n";
    for (const auto& [key, value] : *values) script += key + "=" + quoted_for_sh(value) + "\n";
    script += "main </dev/null\n";
    if (!script_) return run_script(session, script);
    session.terminal.out(script);
    return kExitOk;
  }

 private:
  Result<std::string> context_name(const Json& context) const {
    std::string out = name_;
    if (out.empty()) {
      out = text(field(context, "cluster"), "name");
      if (out == "default") out = "clusterctl";  // Docker has a context of that name.
      if (!node_.empty()) out += "-" + text(field(context, "hosts").at(0), "name");
    }
    if (out.size() > 1 && out[0] != '_' && out != "default" && is_plain_word(out, "._-"))
      return out;
    return fail(Code::kInvalid, "usage",
                std::format("Docker takes no context named {}", clean(out)),
                "give two or more letters and digits, as in `clusterctl docker-context prod`");
  }

  Result<std::string> account(const Session& session, const Json& context) const {
    if (!user_.empty()) return user_;
    const auto users = texts(field(context, "users"));
    for (const char* variable : {"SUDO_USER", "USER"}) {
      const auto own = session.env.find(variable);
      if (own != session.env.end() && contains(users, own->second)) return own->second;
    }
    if (users.size() == 1) return users[0];
    if (users.empty()) {
      return fail(Code::kConflict, "no_docker_user", "docker_users names no account",
                  "run `clusterctl global set docker_users=NAME` and `clusterctl node update`, or "
                  "pass --user for an account that may use Docker already");
    }
    return fail(Code::kInvalid, "usage", "docker_users names several accounts",
                "pass --user with one of " + join(users, ", "));
  }

  Result<ScriptValues> values_of(const Session& session, const Json& context) const {
    const auto address = session.required_text(context, "addr");
    if (!address) return fail(address.error());
    const auto hosts = host_lines(context);
    if (!hosts) return fail(hosts.error());
    if (hosts->empty() || !is_plain_word(*address, ".:_-"))
      return fail(Code::kInvalid, "bad_value", std::format("ssh cannot reach {}", *address));
    const auto chosen = context_name(context);
    if (!chosen) return fail(chosen.error());
    const auto user = account(session, context);
    if (!user) return fail(user.error());
    if (!is_plain_word(*user, "._@-"))
      return fail(Code::kInvalid, "usage", std::format("{} is no account's name", clean(*user)));
    return ScriptValues{{"name", *chosen},
                        {"cluster", text(field(context, "cluster"), "id")},
                        {"user", *user},
                        {"address", *address},
                        {"port", std::to_string(number(field(context, "port")))},
                        {"hosts", *hosts},
                        {"jump", jump_host_of(context)},
                        {"use", use_ ? "yes" : ""}};
  }

  // A caller who may not have the password still gets the rest.
  Status add_registry(Session& session, const Json& registry, ScriptValues& values) const {
    const std::string address = text(registry, "address");
    if (!address.empty() && !is_plain_word(address, ".:[]_-"))
      return fail(Code::kInvalid, "bad_value", std::format("{} is no registry's address", address));
    values.emplace("registry", address);
    values.emplace("registry_ca", clean_lines(get_string(registry, "ca").value_or("")));
    if (field(registry, "has_login") != true) return {};
    if (script_ && session.terminal.text_width() > 0) {
      session.note("on a terminal, the script leaves out the registry's password");
      return {};
    }
    const auto login = session.call("POST", "/v1/registry-login", Json());
    if (!login) return login.error().code == Code::kForbidden ? Status() : fail(login.error());
    values.emplace("registry_user", text(*login, "username"));
    values.emplace("registry_password", get_string(*login, "password").value_or(""));
    return {};
  }

  std::string name_, user_, node_;
  bool use_ = false, script_ = false, plan_ = false;
};

}  // namespace

CommandPtr make_docker_context() {
  return std::make_unique<DockerContextCommand>();
}

}  // namespace clusterctl::cli
