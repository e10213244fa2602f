// Compares and derives node names, which may be spelled with or without a domain.
// Names are stored in lower case, without a final dot (base/host_name.h), and with the domain as
// given. A short name matches a qualified name with the same first label. Names with different
// domains are different machines. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace clusterctl::fleet {

// Returns true if two normalised names refer to the same node.
bool same_name(std::string_view a, std::string_view b);
// Returns "n1" for n1.example.com. An IP address is returned unchanged.
std::string first_label(const std::string& name);

// Derives an alternative to a taken name: "web.example.com" and "SB2" → "web-sb2.example.com". It
// shortens the result to the length limit, or returns "" if that is impossible.
std::string name_with_suffix(const std::string& name, std::string suffix);
// Returns the name that contiv's clients use: "node1" and "FCH 7" → "node1-fch-7".
std::string label_with_serial(const std::string& label, std::string_view serial);
// Returns true if both names may belong to the machine with this serial: they are the same name, or
// one is derived from the other and the serial.
bool names_may_match(const std::string& a, const std::string& b, const std::string& serial);

}  // namespace clusterctl::fleet
