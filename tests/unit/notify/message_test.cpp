// These tests check the messages for chats and mail servers.
#include <gmock/gmock.h>

#include "base/strings.h"
#include "notify/chat.h"
#include "notify/mail.h"

namespace clusterctl::notify {
namespace {

using testing::HasSubstr;

TEST(Mail, GreetsWithTheFullNameOrElseTheSendersDomain) {
  MailSettings mail;
  mail.from = "a@example.com";
  EXPECT_EQ(url_with_greeting("smtp://x:25", "ctl.lan", mail), "smtp://x:25/ctl.lan");
  EXPECT_EQ(url_with_greeting("smtp://x:25/", "ctl", mail), "smtp://x:25/example.com");
  EXPECT_EQ(url_with_greeting("smtp://x:25/own.name", "ctl.lan", mail), "smtp://x:25/own.name");
}

TEST(Mail, GoesToALocalNameButNotToAnAddressWithoutItsAtSign) {
  EXPECT_TRUE(is_mail_recipient("root"));
  for (const char* bad : {"", "ops.example.com", "root\r\nDATA", "root@"})
    EXPECT_FALSE(is_mail_recipient(bad)) << bad;
}

TEST(ChatBody, TheHostSelectsTheFormatUnlessOneIsSet) {
  const Json plain{{"text", "a"}};
  EXPECT_EQ(chat_body("", "https://chat.googleapis.com/v1/x", "a"), plain);
  EXPECT_EQ(chat_body("", "https://notdiscord.com/discord.com", "a"), plain);
  EXPECT_EQ(chat_body("text", "https://discord.com/x/slack", "a"), plain);
  EXPECT_EQ(chat_body("", "https://discord.com/x", "a"),
            Json::parse(R"({"content": "a", "allowed_mentions": {"parse": []}})"));
  Json teams = chat_body("", "https://p.westus.logic.azure.com:443/x", "a\n\nb");
  EXPECT_EQ(teams["attachments"][0]["content"]["body"][1]["text"], "b");
}

TEST(ChatBody, NoFormatPassesOnAMentionOrAHiddenLink) {
  for (const std::string& format : chat_formats()) {
    for (const char* text : {"@channel", "@everyone", "<!here>", "<users/all>", "<at>a</at>",
                             "&#64;all", "&commat;all", "[a](http://b)"})
      EXPECT_THAT(dump_json(chat_body(format, "", text)), Not(HasSubstr(text))) << format;
  }
  EXPECT_EQ(without_mentions("`a 'w[1-3]' && b`"), "`a 'w[1-3]' && b`");
}

TEST(ChatBody, ALongTextIsCutToWhatDiscordTakes) {
  const auto content =
      chat_body("discord", "", std::string(1999, '@'))["content"].get<std::string>();
  EXPECT_LE(content.size(), 2000U);
  EXPECT_TRUE(valid_utf8(content) && content.ends_with("…"));
}

TEST(MailMessage, NoTextAddsAHeaderOrALongLine) {
  const MailSettings mail{"a@x", {"b@x"}, "", true};
  const std::string text = "ü\rBcc: c@x" + std::string(300, 'a') + "\nBcc: d@x \n=";
  const std::string message = mail_message(mail, text, Time(), "1");
  EXPECT_THAT(message.substr(0, message.find("\r\n\r\n")), Not(HasSubstr("Bcc")));
  EXPECT_TRUE(message.starts_with("Date: Thu, 01 Jan 1970 00:00:00 +0000\r\n"));
  EXPECT_TRUE(message.ends_with("\r\nBcc: d@x=20\r\n=3D\r\n"));
  for (const std::string& line : split(message, '\n', true))
    EXPECT_THAT(line, testing::MatchesRegex("[ -~]{0,76}\r"));
  EXPECT_THAT(mail_message(mail, "=?a?", Time(), "1"),
              HasSubstr("Subject: =?UTF-8?B?PT9hPw==?=\r"));
}

}  // namespace
}  // namespace clusterctl::notify
