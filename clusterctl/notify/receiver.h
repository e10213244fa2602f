// The configuration of webhook receivers. Plain values, read by one thread at startup.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/files.h"
#include "base/json.h"

namespace clusterctl::notify {

struct Receiver {
  std::string name;  // unique; identifies the receiver's cursor across restarts
  // HTTP or HTTPS. It is never shown in full, because its path or query may hold a token.
  std::string url;
  fs::path secret_file;
  std::string secret;  // read_secrets() fills it; never logged
  std::set<std::string> events;
  bool names_events = false;  // `events` is not the default
  bool by_incident = false;   // It gets no event that an incident tells too.
  fs::path ca_file;           // empty: the system's authorities
  std::string proxy;          // empty: none, whatever the environment says
};

// A receiver with this among its events gets the records of the audit.
inline constexpr const char* kAudit = "audit";

// Returns the types of fleet events (openapi.json) that can be sent, and kAudit.
const std::vector<std::string>& event_types();

// Parses the `notifications` setting, a list of {url, secret_file, name?, events?, ca_file?,
// proxy?}. Fails on duplicate names and on unknown keys or events, suggesting the closest match.
Result<std::vector<Receiver>> parse_receivers(const Json& list);

// Gives the receivers that name no events the incidents, in place of each node's presence.
void default_to_incidents(std::vector<Receiver>& receivers);
// Returns true if a receiver gets the events of incidents.
bool wants_incidents(const std::vector<Receiver>& receivers);

// Reads every secret_file: at least 16 characters, readable by the daemon's user or root alone.
Status read_secrets(std::vector<Receiver>& receivers);

// Returns the part of a URL that is safe to show: "https://hooks.example.com:8443".
std::string origin_of(std::string_view url);
// Describes the URL to which a receiver at `from` redirects. It leaves out what may be a token: the
// query, long segments of the path, and those that `from` has too.
std::string shown_redirect(std::string_view from, std::string_view to);

}  // namespace clusterctl::notify
