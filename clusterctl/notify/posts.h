// Turns the description of an event into what one receiver is sent. Pure; any thread.
#pragma once

#include "base/clock.h"
#include "notify/transport.h"

namespace clusterctl::notify {

struct Delivery {
  std::string type;  // of the event
  std::string id;    // It is the same for each attempt.
  int attempt = 1;
  Time now{};
};

// Chats and mail get only the member "text" of `told`.
std::string body_for(const Receiver& to, Json told);
Post make_post(const Receiver& to, const std::string& body, const Delivery& delivery);

// Returns "v1=<hex>", the HMAC-SHA256 of "<timestamp>.<body>".
std::string signature(std::string_view secret, std::string_view timestamp, std::string_view body);

}  // namespace clusterctl::notify
