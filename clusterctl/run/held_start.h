// A shim that has started Ansible ahead of its run, and holds it until the run is committed.
// The shim gives up when this object or the daemon goes away. One thread at a time.
#pragma once

#include <chrono>
#include <string>

#include "base/error.h"
#include "base/files.h"
#include "base/process.h"

namespace clusterctl::run {

inline constexpr int kTurnDescriptor = 3;  // the shim's end of the socket
inline constexpr const char* kAheadOption = "--ahead";

class HeldStart {
 public:
  // `shim` is the usual command for the run.
  static Result<HeldStart> spawn(ProcessSpec shim, std::chrono::milliseconds timeout);

  // Lets the run start. Returns the shim's answer, or "" if the shim is gone or stays silent.
  std::string give_turn(std::chrono::milliseconds timeout);

  // Returns when the shim has ended Ansible and removed a run that was never prepared.
  void withdraw(std::chrono::milliseconds timeout);

 private:
  explicit HeldStart(Fd socket) : socket_(std::move(socket)) {}
  std::string read_answer(std::chrono::milliseconds timeout);

  Fd socket_;
};

}  // namespace clusterctl::run
