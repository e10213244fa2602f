#include "notify/urls.h"

#include <algorithm>
#include <format>

#include "base/strings.h"

namespace clusterctl::notify {
namespace {

constexpr size_t kMaxUrl = 2048;

std::string path_of_url(std::string_view url) {
  url.remove_prefix(std::min(origin_of(url).size(), url.size()));
  return std::string(url.substr(0, url.find_first_of("?#")));
}

}  // namespace

std::string authority_of(std::string_view url) {
  const size_t begin = url.find("://");
  if (begin == std::string_view::npos) return "";
  const std::string_view rest = url.substr(begin + 3);
  return std::string(rest.substr(0, rest.find_first_of("/?#")));
}

std::string origin_of(std::string_view url) {
  return std::string(url.substr(0, url.find("://"))) + "://" + authority_of(url);
}

std::string shown_redirect(std::string_view from, std::string_view to) {
  constexpr size_t kLongestPlainSegment = 15;
  std::string origin = origin_of(to);
  if (const size_t at = origin.rfind('@'); at != std::string::npos) {
    const size_t user = origin.find("://") + 3;
    origin.erase(user, at + 1 - user);
  }
  const std::string old_path = path_of_url(from), path = path_of_url(to);
  if (path == old_path) return origin + " with the same path";
  if (path == old_path + "/") return origin + " with the same path and a slash at its end";
  const std::vector<std::string> old_segments = split(old_path, '/', true);
  std::vector<std::string> segments = split(path, '/');
  for (std::string& segment : segments) {
    if (segment.size() > kLongestPlainSegment || contains(old_segments, segment)) segment = "…";
  }
  return origin + join(segments, "/");
}

bool is_mail_url(std::string_view url) {
  return url.starts_with("smtp://") || url.starts_with("smtps://");
}

Status check_url(const std::string& url, const std::string& what) {
  const auto bad = [&](std::string_view why, std::string hint = "") {
    return fail(Code::kInvalid, "bad_url", std::format("{}: url {}", what, why), std::move(hint));
  };
  if (url.empty()) return bad("is missing");
  if (!url.starts_with("http://") && !url.starts_with("https://") && !is_mail_url(url))
    return bad("must begin with http:// or https://, or for mail with smtp:// or smtps://");
  const bool plain = std::all_of(url.begin(), url.end(),
                                 [](unsigned char c) { return c > 0x20 && c < 0x7f && c != '\\'; });
  if (!plain || url.size() > kMaxUrl) return bad("has characters that must be percent-encoded");
  const std::string authority = authority_of(url);
  if (authority.contains('@'))
    return bad("must not hold a user or a password", is_mail_url(url)
                                                         ? "set user and password_file"
                                                         : "requests are signed with secret_file");
  if (authority.empty() || authority[0] == ':') return bad("names no host");
  return {};
}

}  // namespace clusterctl::notify
