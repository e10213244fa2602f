// The problem documents for requests that never reach the application. Any thread may use them.
#pragma once

#include <optional>

#include "http/application.h"
#include "http/library.h"

namespace clusterctl::http {

// Returns the refusal of a head that the library has accepted, but the API does not.
std::optional<Response> check_head(const httplib::Request& in);
// Returns the refusal of a request that the library has answered with `status`.
Response problem_of(const httplib::Request& in, int status, httplib::Error cause);
std::optional<Response> problem_of(Intake::Fault fault, const RequestLimits& limits);
Response busy(std::string_view why);

// Waits for the first bytes of a connection, and shuts it down if none come or they are of the
// wrong protocol. A client that has mixed up http:// and https:// is told so.
void check_protocol(int socket, bool tls, const EngineOptions& options,
                    const Application& application);
// Answers on a socket that the library does not serve.
void send_directly(int socket, const Response& problem);
// Discards input for a while. Closing with unread bytes could destroy the answer on its way.
void discard_input(int socket, std::chrono::milliseconds limit);
// Returns the value of the Date header.
std::string current_date();

}  // namespace clusterctl::http
