// The configuration of webhooks, chats and mail. Plain values, read by one thread at startup.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/files.h"
#include "base/json.h"
#include "notify/urls.h"

namespace clusterctl::notify {

// A webhook is a program, which gets signed JSON. People read the other two.
enum class Kind { kWebhook, kChat, kMail };
std::string_view to_word(Kind kind);

struct MailSettings {
  std::string from;
  std::vector<std::string> to;
  std::string user;  // empty: no login
  bool tls = true;
};

struct Receiver {
  Kind kind = Kind::kWebhook;
  std::string name;  // unique; identifies the receiver's cursor across restarts
  // It is never shown in full, because its path or query may hold a token.
  std::string url;
  fs::path secret_file;  // It holds the signing secret, the chat's URL or the mail password.
  std::string secret;    // read_secrets() fills it; never logged
  std::set<std::string> events;
  bool names_events = false;  // `events` is not the default
  bool by_incident = false;   // It gets no event that an incident tells too.
  bool only_trouble = false;
  std::string format;  // of a chat (chat.h); empty: the one for its host
  MailSettings mail;
  fs::path ca_file;   // empty: the system's authorities
  std::string proxy;  // empty: none, whatever the environment says
};

// A receiver with this among its events gets the records of the audit.
inline constexpr const char* kAudit = "audit";

// Returns the types of fleet events (openapi.json) that can be sent, and kAudit.
const std::vector<std::string>& event_types();

// Parses the `notifications` setting (docs/notifications.md).
// Fails on duplicate names and on unknown keys or events, suggesting the closest match.
Result<std::vector<Receiver>> parse_receivers(const Json& list);

// Gives the receivers that name no events the incidents, in place of each node's presence.
void default_to_incidents(std::vector<Receiver>& receivers);
// Returns true if a receiver gets the events of incidents.
bool wants_incidents(const std::vector<Receiver>& receivers);

// Returns the key of the configuration that names the secret_file of this kind.
std::string_view secret_key(Kind kind);
// Reads every secret_file, which only the daemon's user or root may be able to read.
Status read_secrets(std::vector<Receiver>& receivers);

}  // namespace clusterctl::notify
