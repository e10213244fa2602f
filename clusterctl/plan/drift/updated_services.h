// Works out which services of a node an update covers: all, or those that the request names.
// Internal to this room; used only during the planning call.
#pragma once

#include <string>
#include <vector>

#include "plan/context.h"

namespace clusterctl::plan {

class UpdatedServices {
 public:
  explicit UpdatedServices(const Context& context)
      : context_(context), named_(context.request().services) {}

  // Returns true if the update covers this service.
  bool covers(const std::string& service) const;
  // Returns true if the node runs a covered service before or after the update.
  bool concerns(const Node& node) const;
  // Returns true if a covered service of the node stops `what`, a value of Service::disrupts.
  bool disrupts(const Node& node, std::string_view what) const;
  // Returns the node's effective variables, including those of the request.
  Json vars(const Node& node) const;
  // Returns the node's services after a full update. Changed variables may have added or removed
  // some since the last one.
  std::vector<std::string> desired(const Node& node) const;
  // Returns the node's services after this update. Services that it does not cover are unchanged.
  std::vector<std::string> after(const Node& node) const;

 private:
  const Context& context_;
  const std::vector<std::string>& named_;  // empty: all
};

}  // namespace clusterctl::plan
