#include "discover/visit.h"

#include <array>
#include <format>
#include <optional>

#include "base/ids.h"
#include "base/strings.h"

namespace clusterctl::discover {

extern const std::string_view kFirstContactScript;  // packaging/first-contact

namespace {

constexpr std::chrono::seconds kLoginLimit{60};
constexpr size_t kMaxReportLines = 200;
constexpr std::string_view kReportMark = "clusterctl:say ";

// The remote shell reads this as one command. Nothing more is sent until it asks with a mark, so a
// password reaches only the program that has asked for it. Root's shell skips all lines before the
// script, in case su has not needed its password.
constexpr std::string_view kOpening = R"opening({{
echo clusterctl:hello
echo "clusterctl:say connection ${{SSH_CONNECTION:-}}"
export LC_ALL=C PATH="$PATH:/usr/sbin:/usr/bin:/sbin:/bin"
as_root='echo clusterctl:root; while read -r line && [ "$line" != clusterctl:script ]; do :; done; sh; exit 0'
if [ "$(id -u)" = 0 ]; then sh -c "$as_root"
elif command -v sudo >/dev/null; then sudo {} sh -c "$as_root"
else for try in 1 2 3; do echo clusterctl:su; read -r line && su root -c "$as_root" && break; done
fi
exit
}}
)opening";

struct KnownFailure {
  const char *words, *reason;
  bool tells_of_password;  // It may be the result of a wrong password.
};
constexpr std::array kKnownFailures{
    KnownFailure{"host key verification failed", "host_key_changed", false},
    KnownFailure{"not in the sudoers", "no_root", false},
    KnownFailure{"not allowed to execute", "no_root", false},
    KnownFailure{"not allowed to run sudo", "no_root", false},
    KnownFailure{"may not run sudo", "no_root", false},
    KnownFailure{"a password is required", "password_missing", false},
    KnownFailure{"authentication is required", "password_missing", false},
    KnownFailure{"password has expired", "password_expired", false},
    KnownFailure{"sudo:", "no_root", true},
    KnownFailure{"permission denied (", "login_refused", true},
    KnownFailure{"too many authentication failures", "login_refused", true},
    KnownFailure{"connect to host", "no_connection", false},
    KnownFailure{"could not resolve", "no_connection", false},
    KnownFailure{"open failed", "no_connection", false},
    KnownFailure{"timed out", "no_connection", false}};

Error visit_error(std::string reason, std::string message, std::string hint = "") {
  return {Code::kRefused, std::move(reason), std::move(message), std::move(hint), {}};
}

// Leads one dialogue from the login to the end of the script.
class Visit {
 public:
  Visit(Dialogue& shell, Passwords* passwords, std::string user, std::string alias,
        const Errand& errand)
      : shell_(shell),
        passwords_(passwords),
        can_ask_(passwords != nullptr),
        user_(std::move(user)),
        alias_(std::move(alias)),
        errand_(errand) {}

  Result<Report> run() {
    shell_.send(std::format(kOpening, can_ask_ ? "-S -p 'clusterctl:sudo\n'" : "-n"));
    for (;;) {
      const Utterance said = shell_.next();
      if (said.kind == Utterance::Kind::kEnd || said.kind == Utterance::Kind::kTimeout)
        return outcome(said.kind == Utterance::Kind::kTimeout);
      const Status heard =
          said.kind == Utterance::Kind::kLine ? hear(said.text) : answer_ssh(said.text);
      if (!heard) return fail(heard.error());
    }
  }

 private:
  std::string own_password() const { return std::format("Password of {}: ", user_); }

  Result<std::string> password(const std::string& question, std::string_view asker) {
    auto value = passwords_.answer(question);
    shell_.allow(kLoginLimit);
    if (value) return std::move(*value);
    if (passwords_.was_refused())
      return fail(visit_error("password_refused", std::format("{} refuses the password", asker)));
    return fail(visit_error("password_missing", std::format("{} asks for a password", asker)));
  }

  // ssh names the machine by its alias, which a jump host cannot know.
  Status answer_ssh(const std::string& question) {
    if (asks_for_passphrase(question)) {
      shell_.answer(passwords_.answer(question).value_or(""));
      shell_.allow(kLoginLimit);
      return {};
    }
    const std::string words = lower(question);
    const size_t at = words.find("@" + alias_);
    if (at == std::string::npos) return fail(unanswered_question(question));
    if (words.find("password", at) == std::string::npos ||
        words.find("new password", at) != std::string::npos)
      return fail(
          unanswered_question(question.substr(std::min(at + alias_.size() + 2, question.size()))));
    const auto value = password(own_password(), "the SSH server");
    if (!value) return fail(value.error());
    shell_.answer(*value);
    return {};
  }

  Status hear(const std::string& line) {
    const bool su = line.ends_with("clusterctl:su");
    if (const size_t mark = line.find(kReportMark); mark != std::string::npos) {
      keep(line.substr(mark + kReportMark.size()));
    } else if (line.ends_with("clusterctl:hello")) {
      passwords_.settle(Verdict::kAccepted);
    } else if (line.ends_with("clusterctl:root") && !is_root_) {
      send_script();
    } else if ((su || line.ends_with("clusterctl:sudo")) && !is_root_) {
      const auto value = su ? password("Password of root, for su: ", "sudo is missing, and su")
                            : password(own_password(), "sudo");
      if (!value) return fail(value.error());
      shell_.send((su ? "\n" : "") + *value + "\n");
    } else {
      remarks_.add(line);
    }
    return {};
  }

  void keep(const std::string& text) {
    const size_t space = std::min(text.find(' '), text.size());
    if (report_.lines.size() < kMaxReportLines)
      report_.lines.emplace(text.substr(0, space), plain_line(text.substr(space)));
  }

  void send_script() {
    is_root_ = true;
    passwords_.settle(Verdict::kAccepted);
    shell_.allow(errand_.limit);
    shell_.send(std::format("clusterctl:script\n{}\n'{}' </dev/null\n", kFirstContactScript,
                            join(errand_.words, "' '")));
    shell_.close_input();
  }

  Result<Report> outcome(bool timed_out) {
    if (report_.lines.contains("end")) return std::move(report_);
    if (report_.lines.contains("error"))
      return fail(visit_error("setup_failed", report_.one("error"), report_.one("hint")));
    const KnownFailure* known = nullptr;
    for (const KnownFailure& row : kKnownFailures) {
      if (!known && !is_root_ && !remarks_.with(row.words).empty()) known = &row;
    }
    // In doubt a password counts as wrong, so that it is not tried on and on.
    if (passwords_.awaits_verdict_on_password() && (!known || known->tells_of_password)) {
      passwords_.settle(Verdict::kRefused);
      if (known) return fail(visit_error("password_refused", remarks_.with(known->words)));
    }
    if (known) return fail(visit_error(known->reason, remarks_.with(known->words)));
    if (timed_out) return fail(visit_error("no_connection", "the machine did not finish in time"));
    const std::string last = remarks_.last();
    return fail(visit_error("login_failed",
                            last.empty() ? "the connection ended without an answer" : last));
  }

  Dialogue& shell_;
  PasswordUse passwords_;
  const bool can_ask_;
  const std::string user_, alias_;
  const Errand& errand_;
  Remarks remarks_;
  Report report_;
  bool is_root_ = false;
};

}  // namespace

std::string Report::one(const std::string& word) const {
  const auto line = lines.find(word);
  return line == lines.end() ? "" : line->second;
}

std::vector<std::string> Report::all(const std::string& word) const {
  std::vector<std::string> out;
  for (auto [line, end] = lines.equal_range(word); line != end; ++line) out.push_back(line->second);
  return out;
}

Errand describe_machine() {
  return {{"describe_machine"}, std::chrono::seconds(60)};
}

Errand let_controller_in(const std::string& user, const std::string& public_key,
                         const std::string& cluster_id) {
  // It may have to install packages.
  return {{"let_controller_in", user, public_key, "clusterctl-" + cluster_id},
          std::chrono::minutes(15)};
}

Result<Report> visit(const SshClient& client, const Destination& to, const std::string& user,
                     const std::string& host_key, const Errand& errand) {
  const std::string alias = "machine-" + random_hex(8);
  std::vector<std::string> options{
      std::format("KnownHostsCommand=/bin/echo {} {}", alias, host_key),
      "HostKeyAlgorithms=" + (host_key.starts_with("ssh-rsa ")
                                  ? "rsa-sha2-512,rsa-sha2-256"
                                  : host_key.substr(0, host_key.find(' '))),
      client.passwords ? "BatchMode=no" : "BatchMode=yes"};
  if (to.proxy.empty())
    options.push_back(std::format("ConnectTimeout={}", 2 * client.connect_timeout.count()));
  const auto ssh = start_ssh(client, to, alias, options, kLoginLimit);
  if (!ssh) return fail(ssh.error());
  return Visit(**ssh, client.passwords, user, alias, errand).run();
}

Result<Report> run_here(const Errand& errand) {
  ProcessSpec spec;
  spec.argv = {"/bin/sh"};
  spec.env = {{"PATH", "/usr/bin:/bin"}};
  const auto shell = Dialogue::start(std::move(spec), false, kLoginLimit, {});
  if (!shell) return fail(shell.error());
  return Visit(**shell, nullptr, "root", "", errand).run();
}

}  // namespace clusterctl::discover
