#include "notify/mail.h"

#include <algorithm>
#include <cctype>
#include <format>

#include "base/base64.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::notify {
namespace {

constexpr size_t kLongestAddress = 254, kLongestSubject = 200;

bool is_printable_ascii(char c) {
  return c >= ' ' && c <= '~';
}

// A subject that only looks encoded (RFC 2047) is encoded too, so that no reader decodes it.
std::string subject_of(std::string_view text) {
  constexpr size_t kWordBytes = 39;
  std::string subject = truncate_utf8(one_line(text.substr(0, text.find('\n'))), kLongestSubject);
  if (subject.ends_with('.')) subject.pop_back();
  if (std::ranges::all_of(subject, is_printable_ascii) && !subject.contains("=?")) return subject;
  std::vector<std::string> words;
  for (std::string_view rest = subject; !rest.empty();) {
    const std::string piece = truncate_utf8(rest, kWordBytes), digits = base64_encode(piece);
    words.push_back(std::format("=?UTF-8?B?{:=<{}}?=", digits, (digits.size() + 3) / 4 * 4));
    rest.remove_prefix(piece.size());
  }
  return join(words, "\r\n ");
}

std::string quoted_printable(std::string_view line) {
  constexpr size_t kColumns = 75;
  std::string out;
  for (size_t i = 0, column = 0; i < line.size(); ++i) {
    const char c = line[i];
    const bool plain = is_printable_ascii(c) && c != '=' && (c != ' ' || i + 1 < line.size());
    const std::string piece =
        plain ? std::string(1, c) : std::format("={:02X}", static_cast<unsigned char>(c));
    if (column + piece.size() > kColumns) {
      out += "=\r\n";
      column = 0;
    }
    out += piece;
    column += piece.size();
  }
  return out;
}

}  // namespace

bool is_mail_address(std::string_view text) {
  const auto is_harmless = [](char c) {
    return is_printable_ascii(c) &&
           (std::isalnum(c) != 0 || std::string_view("@.-_+='").contains(c));
  };
  return std::ranges::count(text, '@') == 1 && text.front() != '@' && text.back() != '@' &&
         text.size() <= kLongestAddress && std::ranges::all_of(text, is_harmless);
}

// A name with a dot is more likely an address whose @ was mistyped.
bool is_mail_recipient(std::string_view text) {
  const bool is_local = text.find_first_of("@.") == std::string_view::npos;
  return is_mail_address(is_local ? std::string(text) + "@localhost" : std::string(text));
}

std::string url_with_greeting(const std::string& url, const std::string& host_name,
                              const MailSettings& mail) {
  const std::string origin = origin_of(url);
  if (url != origin && url != origin + "/") return url;
  for (const std::string& name : {host_name, mail.from.substr(mail.from.find('@') + 1)}) {
    if (name.contains('.') && is_host_name(name)) return std::format("{}/{}", origin, name);
  }
  return url;
}

std::string mail_message(const MailSettings& mail, std::string_view text, Time time,
                         std::string_view id) {
  std::vector<std::string> lines{
      std::format("Date: {:%a, %d %b %Y %H:%M:%S} +0000",
                  std::chrono::floor<std::chrono::seconds>(time)),
      std::format("From: clusterctl <{}>", mail.from),
      "To: " + join(mail.to, ",\r\n "),
      "Subject: " + subject_of(text),
      std::format("Message-ID: <{}{}>", id, mail.from.substr(mail.from.find('@'))),
      "Auto-Submitted: auto-generated",
      "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
      "Content-Transfer-Encoding: quoted-printable",
      ""};
  for (const std::string& line : split(text, '\n')) lines.push_back(quoted_printable(line));
  return join(lines, "\r\n") + "\r\n";
}

}  // namespace clusterctl::notify
