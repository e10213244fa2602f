#include "notify/chat.h"

#include <algorithm>
#include <array>

#include "base/strings.h"
#include "notify/urls.h"

namespace clusterctl::notify {
namespace {

// Slack, Mattermost and Google Chat read this. The last refuses a body with any unknown field.
Json text_body(const std::string& text) {
  return {{"text", text}};
}

Json discord_body(const std::string& text) {
  return {{"content", text}, {"allowed_mentions", {{"parse", Json::array()}}}};
}

// A workflow of Teams accepts any body, but posts only cards.
Json teams_body(const std::string& text) {
  Json blocks = Json::array();
  for (const std::string& line : split(text, '\n', true))
    blocks.push_back({{"type", "TextBlock"}, {"text", line}, {"wrap", true}});
  const Json card{{"type", "AdaptiveCard"}, {"version", "1.2"}, {"body", std::move(blocks)}};
  const Json attachment{{"contentType", "application/vnd.microsoft.card.adaptive"},
                        {"content", card}};
  return {{"type", "message"}, {"attachments", Json::array({attachment})}};
}

// Gotify needs `message`. The priority is that of the token's application.
Json gotify_body(const std::string& text) {
  const size_t end = std::min(text.find('\n'), text.size());
  const std::string rest = trim(text.substr(end));
  if (rest.empty()) return {{"message", text}};
  return {{"title", text.substr(0, end)}, {"message", rest}};
}

struct ChatFormat {
  std::string_view name;
  Json (*body)(const std::string&);
  size_t most_bytes;
  std::string_view domains;
};

constexpr std::array kChatFormats{
    ChatFormat{"text", text_body, 4000, ""},
    ChatFormat{"discord", discord_body, 2000, "discord.com discordapp.com"},
    ChatFormat{"gotify", gotify_body, 8000, ""},
    ChatFormat{"teams", teams_body, 8000, "logic.azure.com powerplatform.com webhook.office.com"}};

bool is_in_domains(const ChatFormat& format, std::string_view url) {
  const std::string authority = lower(authority_of(url));
  const std::string host = "." + authority.substr(0, authority.find(':'));
  return std::ranges::any_of(split(format.domains, ' ', true), [&](const std::string& domain) {
    return host.ends_with("." + domain);
  });
}

}  // namespace

std::vector<std::string> chat_formats() {
  std::vector<std::string> out;
  for (const ChatFormat& format : kChatFormats) out.emplace_back(format.name);
  return out;
}

// The chats have no escape in common. Slack, Teams and Google Chat begin a mention with "<", and
// Mattermost and Discord with "@", which Markdown can also spell as "&#64;".
std::string without_mentions(std::string_view text) {
  constexpr std::string_view kZeroWidthSpace = "\u200b";
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i], next = i + 1 < text.size() ? text[i + 1] : ' ';
    out += c == '<' ? std::string_view("‹") : text.substr(i, 1);
    if (c == '@' || (c == '&' && next != ' ' && next != '&') || (c == ']' && next == '('))
      out += kZeroWidthSpace;
  }
  return out;
}

Json chat_body(std::string_view format, std::string_view url, std::string_view text) {
  const auto found = std::ranges::find_if(kChatFormats, [&](const ChatFormat& one) {
    return format.empty() ? is_in_domains(one, url) : one.name == format;
  });
  const ChatFormat& chosen = found == kChatFormats.end() ? kChatFormats.front() : *found;
  const std::string safe = without_mentions(text), more = "…";
  return chosen.body(safe.size() <= chosen.most_bytes
                         ? safe
                         : truncate_utf8(safe, chosen.most_bytes - more.size()) + more);
}

}  // namespace clusterctl::notify
