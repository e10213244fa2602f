// Authorities and the certificates that they sign.
#pragma once

#include <string>
#include <vector>

#include "ddc/tls.h"

namespace ddc {

Identity new_authority(const std::string& name);

// A certificate for servers and clients. `names` are host names and addresses.
Identity sign(const Identity& authority, const std::string& name,
              const std::vector<std::string>& names = {});

struct Subject {
  std::string name, unit, organization;
};
// Returns such a certificate for the key in a PEM certificate request.
std::string sign_request(const Identity& authority, const std::string& request,
                         const Subject& subject, const std::vector<std::string>& names);

// SHA-256 of the first certificate in the text: "71:C8:…".
std::string fingerprint(const std::string& certificate);

// The public half of a private key, as PEM.
std::string public_key(const std::string& private_key);

}  // namespace ddc
