#include "discover/host_keys.h"

#include <algorithm>
#include <array>
#include <format>
#include <map>

#include "base/ssh_key.h"
#include "base/strings.h"
#include "discover/parallel.h"

namespace clusterctl::discover {
namespace {

// sshd begins to drop connections when ten of them have not logged in yet.
constexpr size_t kParallelThroughProxy = 8;
constexpr std::string_view kJumpFailed = "jump_failed";

// Each pair is a type of key and the algorithms that ask for it. The best comes first.
using KeyKinds = std::vector<std::pair<std::string, std::string>>;
KeyKinds all_key_kinds() {
  return {{"ssh-ed25519", "ssh-ed25519"},
          {"ecdsa-", "ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521"},
          {"ssh-rsa", "rsa-sha2-512,rsa-sha2-256"}};
}

// The ssh of a jump host says one of these if it cannot forward to any machine.
constexpr std::array kJumpFailures{"permission denied", "host key verification failed",
                                   "ssh: connect to host", "ssh: could not resolve",
                                   "administratively prohibited"};

Error silence(std::string why) {
  return {Code::kUnavailable, std::string(kSilent), std::move(why), "", {}};
}

Error why_no_key(const Destination& to, const Remarks& remarks, bool timed_out) {
  for (const char* words : kJumpFailures) {
    const std::string line = to.proxy.empty() ? "" : remarks.with(words);
    if (line.empty()) continue;
    return {Code::kUnavailable,
            std::string(kJumpFailed),
            "the jump host fails: " + line,
            "check that ssh can log in to the jump host, and that it allows forwarding",
            {}};
  }
  if (!remarks.with("could not resolve").empty()) return silence("unknown name");
  if (timed_out || !remarks.with("timed out").empty()) return silence("no answer");
  for (const char* words : {"connect to host", "open failed"}) {
    if (const std::string line = remarks.with(words); !line.empty())
      return silence(lower(trim(line.substr(line.rfind(':') + 1))));
  }
  if (!remarks.with("kex_exchange_identification").empty() || !remarks.with("banner").empty())
    return silence("no SSH server");
  return {Code::kUnavailable, "no_host_key", "ssh got no host key: " + remarks.last(), "", {}};
}

Result<std::string> fetch_host_key(const SshClient& client, const Destination& to,
                                   const KeyKinds& kinds) {
  constexpr std::string_view kMark = "clusterctl:key ";
  std::vector<std::string> algorithms;
  for (const auto& [type, names] : kinds) algorithms.push_back(names);
  // ssh shows the server's key to this command when it looks the key up.
  std::vector<std::string> options{
      std::format("KnownHostsCommand=/bin/sh -c 'echo {}$0 $1 >&2' %t %K", kMark),
      "HostKeyAlgorithms=" + join(algorithms, ","), "BatchMode=yes",
      "PreferredAuthentications=none"};
  // Through a jump host, that time would run while the user types a passphrase.
  if (to.proxy.empty())
    options.push_back(std::format("ConnectTimeout={}", client.connect_timeout.count()));
  const auto limit = client.connect_timeout * (to.proxy.empty() ? 6 : 3);
  const auto ssh = start_ssh(client, to, "unknown-machine", options, limit);
  if (!ssh) return fail(ssh.error());
  PasswordUse passphrases(client.passwords);
  Remarks remarks;
  Utterance said;
  while ((said = (*ssh)->next()).kind != Utterance::Kind::kEnd &&
         said.kind != Utterance::Kind::kTimeout) {
    if (said.kind == Utterance::Kind::kQuestion) {
      if (!asks_for_passphrase(said.text)) return fail(unanswered_question(said.text));
      (*ssh)->answer(passphrases.answer(said.text).value_or(""));
      (*ssh)->allow(limit);
    } else if (!said.text.starts_with(kMark)) {
      remarks.add(said.text);
    } else if (auto key = plain_ssh_key(said.text.substr(kMark.size()))) {
      passphrases.settle(Verdict::kAccepted);
      return std::move(*key);
    }
  }
  passphrases.settle(Verdict::kAccepted);
  return fail(why_no_key(to, remarks, said.kind == Utterance::Kind::kTimeout));
}

}  // namespace

std::vector<Result<std::string>> collect_host_keys(const SshClient& client,
                                                   const std::vector<Destination>& all,
                                                   size_t parallel) {
  std::vector<Result<std::string>> out(all.size());
  std::map<std::string, std::vector<size_t>> by_proxy;
  for (size_t i = 0; i < all.size(); ++i) by_proxy[all[i].proxy].push_back(i);
  const auto fetch = [&](size_t i) {
    out[i] = client.stop.stop_requested() ? fail(silence("no answer"))
                                          : fetch_host_key(client, all[i], all_key_kinds());
  };
  for (const auto& group : by_proxy) {
    const std::vector<size_t>& members = group.second;
    if (group.first.empty()) {
      in_parallel(members.size(), parallel, [&](size_t i) { fetch(members[i]); });
      continue;
    }
    // The first goes alone, so that a jump host sees only one failed login.
    fetch(members[0]);
    const Result<std::string>& first = out[members[0]];
    const bool barred = !first && (first.error().reason == kJumpFailed ||
                                   first.error().reason == "unanswered_question");
    in_parallel(members.size() - 1, kParallelThroughProxy, [&](size_t i) {
      if (barred) {
        out[members[i + 1]] = first;
      } else {
        fetch(members[i + 1]);
      }
    });
  }
  return out;
}

std::string host_key_among(const SshClient& client, const Destination& to, const std::string& shown,
                           const std::set<std::string>& fingerprints) {
  KeyKinds kinds = all_key_kinds();
  for (std::string key = shown;;) {
    if (fingerprints.contains(ssh_fingerprint(key))) return key;
    const auto tried = [&key](const auto& kind) { return key.starts_with(kind.first); };
    if (std::erase_if(kinds, tried) == 0 || kinds.empty()) return "";
    key = fetch_host_key(client, to, kinds).value_or("");
  }
}

}  // namespace clusterctl::discover
