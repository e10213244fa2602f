#include "lead/etcd_process.h"

#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <format>
#include <memory>
#include <thread>
#include <vector>

#include "base/names.h"
#include "base/numbers.h"
#include "base/process.h"
#include "base/strings.h"
#include "lead/etcd_version.h"
#include "lead/member.h"

namespace clusterctl::lead {
namespace {

constexpr const char* kEtcdUnit = "clusterctl-etcd.service";
constexpr const char* kPackagedState = "/var/lib/clusterctl";
constexpr std::chrono::seconds kBetweenStarts{3};
constexpr off_t kMaxEtcdLog = 8 << 20;

std::map<std::string, std::string> path_only() {
  const char* path = std::getenv("PATH");
  return {{"PATH", path ? path : "/usr/local/bin:/usr/bin:/bin"}};
}

Status systemctl(const std::string& verb) {
  ProcessSpec spec;
  spec.argv = {"systemctl", verb, kEtcdUnit};
  spec.env = path_only();
  const auto out = run_process(std::move(spec), std::chrono::seconds(20));
  if (!out) return fail(out.error());
  if (out->status.ok()) return {};
  return fail(Code::kUnavailable, "etcd_failed",
              std::format("systemctl cannot {} {}: {}", verb, kEtcdUnit, one_line(out->text)));
}

// etcd listens only on addresses, so a controller that is known by a name listens on all.
std::string listen_url(MemberAddress contact, bool peers) {
  if (!is_ip(contact.address)) contact.address = "0.0.0.0";
  return peers ? contact.peer_url() : contact.client_url();
}

std::vector<std::string> etcd_arguments(const Member& member, bool alone) {
  const MemberAddress& contact = member.contact;
  const bool founder = member.initial_cluster.empty();
  const store::EtcdAccess files = member.access();
  std::vector<std::string> out{
      "etcd", "--name=" + contact.name,
      "--data-dir=" + (member.dir / (alone ? "etcd.alone" : "etcd")).string(),
      "--listen-client-urls=" + listen_url(contact, false),
      "--advertise-client-urls=" + contact.client_url(),
      "--listen-peer-urls=" + listen_url(contact, true),
      "--initial-advertise-peer-urls=" + contact.peer_url(),
      "--initial-cluster=" +
          (founder ? contact.name + "=" + contact.peer_url() : member.initial_cluster),
      // A founder that has lost its data must not begin a second, empty group.
      std::string("--initial-cluster-state=") +
          (member.phase == Phase::kFounding ? "new" : "existing"),
      "--initial-cluster-token=" + member.group, "--auto-compaction-retention=10m",
      "--max-request-bytes=4194304",
      "--snapshot-count=2000",  // etcd keeps this many commits in memory
      "--pre-vote",             // A member that returns does not depose etcd's leader.
      "--logger=zap", "--log-level=warn"};
  for (const std::string side : {"--", "--peer-"}) {
    out.insert(
        out.end(),
        {side + "cert-file=" + files.certificate.string(), side + "key-file=" + files.key.string(),
         side + "trusted-ca-file=" + files.ca.string(), side + "client-cert-auth"});
  }
  if (alone) out.emplace_back("--force-new-cluster");
  return out;
}

// The descriptor stays open on purpose: etcd inherits it, and holds the lock while it runs.
Status lock_for_etcd(const fs::path& dir) {
  const fs::path file = dir / "etcd.lock";
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT, 0600);
  if (fd < 0) return fail(errno_error("open", file));
  // FileLock::held() takes the lock for a moment.
  for (int tries = 0; ::flock(fd, LOCK_EX | LOCK_NB) != 0; ++tries) {
    if (tries == 50) return fail(Code::kConflict, "locked", "this controller's etcd runs already");
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return write_file_atomic(dir / "etcd.pid", std::format("{}\n", ::getpid()), 0600);
}

Status check_port(const std::string& address, int port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const bool known =
      ::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &list) == 0;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(list, freeaddrinfo);
  const Fd fd(known ? ::socket(list->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1);
  const int on = 1;
  ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (known && ::bind(fd.get(), list->ai_addr, list->ai_addrlen) == 0) return {};
  if (known && errno == EADDRINUSE) {
    return fail(Code::kConflict, "in_use", std::format("port {} of {} is in use", port, address),
                "choose others with --client-port and --peer-port");
  }
  return fail(Code::kInvalid, "bad_value", address + " is not an address of this controller",
              "give one of its own with --address");
}

}  // namespace

Status check_ports(const MemberAddress& contact) {
  if (auto ok = check_port(contact.address, contact.client_port); !ok) return ok;
  return check_port(contact.address, contact.peer_port);
}

bool EtcdProcess::has_unit() const {
  if (!std::getenv("INVOCATION_ID") || state_dir_ != kPackagedState) return false;
  std::error_code ec;
  return fs::exists(fs::path("/lib/systemd/system") / kEtcdUnit, ec) ||
         fs::exists(fs::path("/etc/systemd/system") / kEtcdUnit, ec);
}

bool EtcdProcess::running() {
  if (child_ != 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
  return child_ != 0 || FileLock::held(group_dir(state_dir_) / "etcd.lock");
}

Status EtcdProcess::keep_running() {
  const auto now = std::chrono::steady_clock::now();
  if (running() || now < next_start_) return {};
  next_start_ = now + kBetweenStarts;
  return has_unit() ? systemctl("start") : start_detached(false);
}

Status EtcdProcess::start_detached(bool alone) {
  const fs::path file = group_dir(state_dir_) / "etcd.log";
  struct stat info{};
  const bool large = ::stat(file.c_str(), &info) == 0 && info.st_size > kMaxEtcdLog;
  const Fd log(::open(file.c_str(),
                      O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (large ? O_TRUNC : 0), 0600));
  if (!log.valid()) return fail(errno_error("open", file));
  ProcessSpec spec;
  spec.argv = {self_.string(), "run-etcd", state_dir_.string()};
  if (alone) spec.argv.emplace_back("--alone");
  spec.env = path_only();
  spec.cwd = "/";
  spec.new_session = true;
  spec.output = log.get();
  const auto pid = spawn(spec);
  if (!pid) return fail(pid.error());
  child_ = *pid;
  return {};
}

Status EtcdProcess::start_alone() {
  if (auto ok = stop(); !ok) return ok;
  const fs::path dir = group_dir(state_dir_), copy = dir / "etcd.alone";
  std::error_code ec;
  fs::remove_all(copy, ec);
  fs::copy(dir / "etcd", copy, fs::copy_options::recursive, ec);
  if (!ec) return start_detached(true);
  return fail(Code::kUnavailable, "etcd_failed",
              std::format("cannot copy {}: {}", (dir / "etcd").string(), ec.message()));
}

Status EtcdProcess::stop() {
  if (has_unit()) (void)systemctl("stop");  // The loop below notices if this has failed.
  const auto begin = std::chrono::steady_clock::now();
  while (running()) {
    const auto waited = std::chrono::steady_clock::now() - begin;
    if (waited > std::chrono::seconds(15))
      return fail(Code::kUnavailable, "etcd_failed", "this controller's etcd does not stop");
    const auto text = read_file(group_dir(state_dir_) / "etcd.pid", 32);
    const int64_t noted = parse_whole_number(trim(text.value_or(""))).value_or(0);
    const pid_t pid = child_ != 0 ? child_ : static_cast<pid_t>(noted);
    if (pid > 1) ::kill(pid, waited < std::chrono::seconds(3) ? SIGTERM : SIGKILL);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  next_start_ = {};
  return {};
}

std::string EtcdProcess::last_words() const {
  const auto lines = split(read_file(group_dir(state_dir_) / "etcd.log").value_or(""), '\n', true);
  // A stack trace follows the line that says why etcd has ended.
  const auto cause = std::find_if(lines.rbegin(), lines.rend(), [](const std::string& line) {
    return line.starts_with("panic: ") || line.contains(R"("level":"fatal")");
  });
  if (lines.empty()) return "";
  return truncate_utf8(one_line(cause == lines.rend() ? lines.back() : *cause), 300);
}

std::string EtcdProcess::log_hint() const {
  return has_unit() ? "see journalctl -u clusterctl-etcd"
                    : "see " + (group_dir(state_dir_) / "etcd.log").string();
}

Error exec_etcd(const fs::path& state_dir, bool alone) {
  const auto member = read_member(state_dir);
  if (!member) return member.error();
  if (!*member || (*member)->phase == Phase::kRemoved || (*member)->phase == Phase::kLeaving) {
    return fail(Code::kRefused, "no_group",
                std::format("the controller in {} is not in a group", state_dir.string()))
        .error();
  }
  const auto program = find_etcd();
  if (!program) return program.error();
  if (auto ok = alone ? Status() : check_installed_etcd((*member)->dir); !ok) return ok.error();
  // Unlike an option, a variable does not stop an etcd that does not know it.
  std::string any_source = any_source_variable(installed_etcd_version());
  ::umask(077);
  if (auto ok = lock_for_etcd((*member)->dir); !ok) return ok.error();
  std::vector<std::string> arguments = etcd_arguments(**member, alone);
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  char* environment[] = {any_source.data(), nullptr};
  ::execve(program->c_str(), argv.data(), environment);
  return errno_error("start", *program);
}

}  // namespace clusterctl::lead
