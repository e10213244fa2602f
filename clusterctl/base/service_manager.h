// Status notifications to systemd (Type=notify). Any thread.
// Each is one datagram to the socket that $NOTIFY_SOCKET names.
#pragma once

#include <string_view>

namespace clusterctl {

// Sends a state such as "READY=1" or "STOPPING=1". Does nothing without a service manager.
void notify_service_manager(std::string_view state);

}  // namespace clusterctl
