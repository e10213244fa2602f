// Checks the URLs of receivers, and shows them without what may be a token. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace clusterctl::notify {

// Returns the host with its port.
std::string authority_of(std::string_view url);
// Returns the part of a URL that is safe to show: "https://hooks.example.com:8443".
std::string origin_of(std::string_view url);
// Describes the URL to which a receiver at `from` redirects. It leaves out what may be a token: the
// query, long segments of the path, and those that `from` has too.
std::string shown_redirect(std::string_view from, std::string_view to);

bool is_mail_url(std::string_view url);
// The error begins with `what`, and never quotes the URL.
Status check_url(const std::string& url, const std::string& what);

}  // namespace clusterctl::notify
