#include "base/text_file.h"

#include <gtest/gtest.h>

namespace clusterctl {
namespace {

using namespace std::string_view_literals;

TEST(TextFile, EachEncodingGivesTheSameText) {
  const std::pair<std::string_view, std::string_view> files[] = {
      {"m\xc3\xa4\n", "UTF-8"},
      {"\xef\xbb\xbfm\xc3\xa4\r\n", "UTF-8"},
      {"m\xe4\r", "Windows-1252"},
      {"\xff\xfem\0\xe4\0\r\0\n\0"sv, "UTF-16"},
      {"\xfe\xff\0m\0\xe4\0\n"sv, "UTF-16"},
      {"m\0\xe4\0\n\0"sv, "UTF-16LE"},
      {"\xff\xfe\0\0m\0\0\0\xe4\0\0\0\n\0\0\0"sv, "UTF-32"},
  };
  for (const auto& [bytes, encoding] : files) {
    const auto decoded = decode_text(bytes, "f");
    ASSERT_TRUE(decoded) << encoding;
    EXPECT_EQ(decoded->text, "mä\n");
    EXPECT_EQ(decoded->encoding, encoding);
  }
  EXPECT_EQ(decode_text("", "f")->text, "");
}

TEST(TextFile, OtherFilesAreRefusedByName) {
  for (const std::string_view bytes :
       {"PK\3\4\0\0"sv, "\xff\xfem\0\xe4"sv, "\xef\xbb\xbf\xe4"sv, "a\x81"sv}) {
    const auto decoded = decode_text(bytes, "list.xlsx");
    ASSERT_FALSE(decoded);
    EXPECT_EQ(decoded.error().message, "list.xlsx is not a text file");
  }
}

}  // namespace
}  // namespace clusterctl
