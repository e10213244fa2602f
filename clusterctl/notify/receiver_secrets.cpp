// Reads the files that hold the secrets of receivers. No error quotes their content.
#include <sys/stat.h>
#include <unistd.h>

#include <format>

#include "base/strings.h"
#include "notify/receiver.h"

namespace clusterctl::notify {
namespace {

constexpr size_t kMinSecret = 16, kMaxSecret = 4096;

Status take_secret(Receiver& r, std::string content, const std::string& what) {
  if (r.kind == Kind::kChat) {
    r.url = trim(content);
    if (!r.url.starts_with("http"))
      return fail(Code::kInvalid, "bad_url", what + " must hold only the chat's URL, https://…");
    return check_url(r.url, what);
  }
  if (r.kind == Kind::kMail) {
    content.erase(content.find_last_not_of("\r\n") + 1);  // A space may belong to a password.
    if (content.empty() || content != one_line(content))
      return fail(Code::kInvalid, "no_secret", what + " must hold the password on one line");
    r.secret = std::move(content);
    return {};
  }
  r.secret = trim(content);
  if (r.secret.size() >= kMinSecret) return {};
  return fail(Code::kInvalid, "short_secret",
              std::format("{} has fewer than {} characters", what, kMinSecret));
}

Status read_secret(Receiver& r, size_t index) {
  const std::string what = std::format("notifications[{}].{} {} of {}", index, secret_key(r.kind),
                                       r.secret_file.string(), r.name);
  struct stat info{};
  if (::stat(r.secret_file.c_str(), &info) != 0)
    return fail(Code::kInvalid, "no_secret", what + " cannot be read",
                r.kind == Kind::kWebhook
                    ? "create it with at least 16 random characters and mode 0600"
                    : "create it with mode 0600");
  const bool owned = info.st_uid == ::geteuid() || info.st_uid == 0;
  if (!S_ISREG(info.st_mode) || (info.st_mode & 077) != 0 || !owned)
    return fail(Code::kInvalid, "unsafe_secret", what + " can be read or changed by others",
                "chmod 600 and chown it to the daemon's user");
  auto content = read_file(r.secret_file, kMaxSecret);
  if (!content) return fail(content.error());
  return take_secret(r, std::move(*content), what);
}

}  // namespace

Status read_secrets(std::vector<Receiver>& receivers) {
  for (size_t i = 0; i < receivers.size(); ++i) {
    if (receivers[i].secret_file.empty()) continue;
    if (auto ok = read_secret(receivers[i], i); !ok) return ok;
  }
  return {};
}

}  // namespace clusterctl::notify
