#include "base/text_file.h"

#include <iconv.h>

#include <cstdint>
#include <format>
#include <optional>

#include "base/strings.h"

namespace clusterctl {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";

// Returns the name by which iconv knows it. For UTF-16 and UTF-32, iconv reads the mark itself.
const char* encoding_of(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe\0\0"sv) || bytes.starts_with("\0\0\xfe\xff"sv)) return "UTF-32";
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) return "UTF-16";
  // Without a mark, UTF-16 shows by the zero in its first ASCII character.
  if (bytes.size() >= 2 && (bytes[0] == 0) != (bytes[1] == 0))
    return bytes[0] == 0 ? "UTF-16BE" : "UTF-16LE";
  return bytes.starts_with(kUtf8Mark) || valid_utf8(bytes) ? "UTF-8" : "Windows-1252";
}

std::optional<std::string> to_utf8(std::string bytes, const char* from) {
  iconv_t converter = iconv_open("UTF-8", from);
  if (reinterpret_cast<intptr_t>(converter) == -1) return std::nullopt;
  std::string out(3 * bytes.size(), '\0');  // One byte of Windows-1252 can become three.
  char* source = bytes.data();
  char* target = out.data();
  size_t unread = bytes.size(), room = out.size();
  iconv(converter, &source, &unread, &target, &room);
  iconv_close(converter);
  if (unread > 0) return std::nullopt;
  out.resize(out.size() - room);
  return out;
}

std::string with_line_feeds(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i, 2) == "\r\n") continue;
    out += text[i] == '\r' ? '\n' : text[i];
  }
  return out;
}

}  // namespace

Result<DecodedText> decode_text(std::string_view bytes, std::string_view file_name) {
  const char* encoding = encoding_of(bytes);
  if (bytes.starts_with(kUtf8Mark)) bytes.remove_prefix(kUtf8Mark.size());
  const auto text = to_utf8(std::string(bytes), encoding);
  if (!text || text->contains('\0') || !valid_utf8(*text)) {
    return fail(Code::kInvalid, "not_text",
                std::format("{} is not a text file", one_line(file_name)),
                "save it as plain text or CSV, in UTF-8");
  }
  return DecodedText{with_line_feeds(*text), encoding};
}

Result<std::string> decode_settings(std::string_view bytes, std::string_view file_name) {
  const char* encoding = encoding_of(bytes);
  const auto has = [bytes](char c) { return bytes.contains(c); };
  if (encoding == "UTF-8"sv && !bytes.starts_with(kUtf8Mark) && !has('\r') && !has('\0'))
    return std::string(bytes);
  if (encoding != "Windows-1252"sv || has('\0'))
    return decode_text(bytes, file_name).transform([](DecodedText&& got) {
      return std::move(got.text);
    });
  std::vector<std::string> lines = split(with_line_feeds(bytes), '\n');
  for (size_t i = 0; i < lines.size(); ++i) {
    if (valid_utf8(lines[i])) continue;
    const size_t begin = lines[i].find_first_not_of(" \t");
    if (lines[i][begin] != '#' && lines[i][begin] != ';') {
      return fail(Code::kInvalid, "not_utf8",
                  std::format("{}:{}: the line is not in UTF-8", one_line(file_name), i + 1),
                  "save the file as UTF-8; it seems to be in Latin-1");
    }
    lines[i] = to_utf8(lines[i], encoding).value_or("#");
  }
  return join(lines, "\n");
}

}  // namespace clusterctl
