#include "notify/posts.h"

#include <format>

#include "base/digest.h"
#include "notify/chat.h"
#include "notify/mail.h"

namespace clusterctl::notify {

std::string signature(std::string_view secret, std::string_view timestamp, std::string_view body) {
  return "v1=" + hmac_sha256_hex(secret, std::format("{}.{}", timestamp, body));
}

std::string body_for(const Receiver& to, Json told) {
  std::string text = get_string(told, "text").value_or("");
  // People get the subject as the first line. A program may rely on the text's own.
  const std::string subject = get_string(told, "subject").value_or("");
  told.erase("subject");
  if (to.kind != Kind::kWebhook && !subject.empty()) text.replace(0, text.find('\n'), subject);
  if (to.kind == Kind::kMail) return text;
  if (to.kind == Kind::kChat) {
    told = chat_body(to.format, to.url, text);
  } else if (!text.empty()) {
    told["text"] = without_mentions(text);  // A webhook may lead to a chat too.
  }
  return escape_controls(dump_json(told));
}

Post make_post(const Receiver& to, const std::string& body, const Delivery& delivery) {
  const std::string id = delivery.id.substr(0, 32);
  Post post;
  post.url = to.url;
  post.ca_file = to.ca_file;
  post.proxy = to.proxy;
  if (to.kind == Kind::kMail) {
    post.mail = to.mail;
    post.password = to.secret;
    post.body = mail_message(to.mail, body, delivery.now, id);
    return post;
  }
  post.body = body;
  const std::string timestamp = std::to_string(std::chrono::system_clock::to_time_t(delivery.now));
  post.headers = {"Content-Type: application/json", "Clusterctl-Event: " + delivery.type,
                  "Clusterctl-Delivery: " + id,
                  std::format("Clusterctl-Attempt: {}", delivery.attempt),
                  "Clusterctl-Timestamp: " + timestamp};
  if (to.kind == Kind::kWebhook)
    post.headers.push_back("Clusterctl-Signature: " + signature(to.secret, timestamp, body));
  return post;
}

}  // namespace clusterctl::notify
