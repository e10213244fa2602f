// Error and Result, the return types of every function that can fail. Plain values; any thread.
//
// A Result<T> holds a value or an Error. The Code gives the kind of error; one table (error.cpp)
// maps it to the HTTP status and to the exit code of the command line. `reason` identifies the
// specific case for programs ("needs_job", "duplicate", "quorum_lost") and never changes once
// released.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace clusterctl {

enum class Code {
  kInvalid,          // the request is malformed
  kUnauthenticated,  // no or wrong credentials
  kForbidden,        // known caller, not allowed
  kNotFound,
  kMethodNotAllowed,
  kConflict,     // the state of the fleet forbids it now: lock, duplicate, transition, quorum
  kStale,        // If-Match or the plan does not match the current version
  kTooLarge,     // a size limit was exceeded
  kMediaType,    // a body of the wrong type
  kRefused,      // well-formed, but against the placement rules
  kTooMany,      // a count or rate limit was exceeded
  kUnavailable,  // cannot be reached or is not ready
  kJobFailed,    // a job that was waited for did not succeed
  kInternal,     // our own fault
};

// One of possibly many reasons why a request was refused. `node` is empty if the problem concerns
// the whole request.
struct Problem {
  std::string code;
  std::string message;
  std::string hint;
  std::string node;
  // The boolean fields of a job request that together lift this reason; "override" in the API.
  std::vector<std::string> lifted_by = {};
  std::string controller = {};  // the controller of a group that it is about; never shown
  bool operator==(const Problem&) const = default;
};

struct [[nodiscard]] Error {
  Code code = Code::kInternal;
  std::string reason;
  std::string message;
  std::string hint;
  std::vector<Problem> problems;
  // The JSON text of the plan, if the work could be planned and is refused for what it would do.
  std::string plan = {};

  // Returns "message (hint)" on one line, for logs and terminals.
  std::string line() const;
};

template <typename T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

std::unexpected<Error> fail(Code code, std::string reason, std::string message,
                            std::string hint = "");
std::unexpected<Error> fail(Error error);

// Returns the name of the code, which is used when an Error has no reason of its own.
std::string_view code_name(Code code);
int http_status(Code code);
Code code_from_http(int status);
int exit_code(Code code);

// Exit codes of the command line.
inline constexpr int kExitOk = 0;
inline constexpr int kExitJobFailed = 1;
inline constexpr int kExitUsage = 64;
inline constexpr int kExitRefused = 65;
inline constexpr int kExitUnreachable = 69;
inline constexpr int kExitInternal = 70;
inline constexpr int kExitOutput = 74;
inline constexpr int kExitNotAuthorised = 77;
inline constexpr int kExitDetached = 130;

}  // namespace clusterctl
