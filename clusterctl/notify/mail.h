// Writes a message as a mail (RFC 5322). Pure; any thread.
#pragma once

#include "base/clock.h"
#include "notify/receiver.h"

namespace clusterctl::notify {

// Accepts only NAME@DOMAIN in characters that are harmless in a header and in an SMTP command.
bool is_mail_address(std::string_view text);
// Also accepts a name without a domain, such as root, which a local relay completes.
bool is_mail_recipient(std::string_view text);

// libcurl greets with the URL's path. If that is empty, this adds the host's name if it has a
// domain, or else the sender's domain.
std::string url_with_greeting(const std::string& url, const std::string& host_name,
                              const MailSettings& mail);

// The first line of `text` is also the subject. The result is ASCII, whatever the text holds.
std::string mail_message(const MailSettings& mail, std::string_view text, Time time,
                         std::string_view id);

}  // namespace clusterctl::notify
