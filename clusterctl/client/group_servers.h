// The servers at which a client looks for the leader.
// They are those that its user named, and those that a leader has announced. One thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/endpoint.h"

namespace clusterctl::client {

class GroupServers {
 public:
  // `learned` is what learned() returned in an earlier command.
  GroupServers(std::vector<Endpoint> given, const std::vector<std::string>& learned);

  // Takes the header Clusterctl-Controllers of a good answer from `server`, or "" if it had none.
  // Returns true if that changed learned(). Only what comes by TLS and leads to TLS is learned, so
  // the authority that vouches for `server` has to vouch for the others too.
  bool learn(const std::string& server, std::string_view header);
  // Returns URLs that are worth keeping, beginning with the one that answered last.
  std::vector<std::string> learned() const;
  bool is_group() const { return learned_.size() > 1; }
  // Returns all servers in the order in which to try them.
  std::vector<Endpoint> all() const;
  void prefer(const Endpoint& leader);

 private:
  std::vector<Endpoint> given_, learned_;
};

}  // namespace clusterctl::client
