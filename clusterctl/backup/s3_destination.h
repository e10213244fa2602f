// The destination that is an S3 bucket, which is addressed by its path on the server.
// open_destination() makes it. One thread at a time may use an object.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "backup/destination.h"

namespace clusterctl::backup {

struct S3Address {
  std::string bucket;  // its URL, without a slash at the end
  std::string prefix;  // empty, or with a slash at the end
};

std::unique_ptr<Destination> make_s3_destination(S3Address address, DestinationSettings settings);

// Adds the entries below `prefix` in one answer of ListObjectsV2, which may be any bytes. Returns
// the token of the next page, or "" after the last one.
Result<std::string> read_s3_listing(std::string_view xml, std::string_view prefix, Listing& out);

}  // namespace clusterctl::backup
