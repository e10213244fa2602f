#include "backup/age_header.h"

#include <algorithm>
#include <format>

#include "base/base64.h"
#include "base/strings.h"

namespace clusterctl::backup::age {
namespace {

constexpr std::string_view kAnyVersion = "age-encryption.org/";
constexpr std::string_view kVersionLine = "age-encryption.org/v1\n";
constexpr std::string_view kArmor = "-----BEGIN AGE ENCRYPTED FILE-----";
constexpr std::string_view kStanzaMark = "-> ", kMacMark = "--- ";
constexpr size_t kBodyColumns = 64, kMacBytes = 32;

bool is_armored(std::string_view start) {
  const size_t first = start.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  return first != std::string_view::npos && start.substr(first).starts_with(kArmor);
}

Status check_version(std::string_view start, std::string_view name) {
  if (start.starts_with(kVersionLine)) return {};
  const auto foreign = [name](std::string_view what, const char* hint) {
    return fail(Code::kRefused, "foreign_file", std::format("{} {}", one_line(name), what), hint);
  };
  if (is_armored(start)) {
    return foreign("is in age's armored text form, which clusterctl does not read",
                   "decrypt it with age -d, and use the result");
  }
  if (!start.starts_with(kAnyVersion))
    return foreign("is not encrypted with age", "name the encrypted file");
  if (kVersionLine.starts_with(start)) return damaged_file(name, "it is cut off");
  if (start.substr(kAnyVersion.size()).starts_with("v1\r"))
    return damaged_file(name, "it was copied as text, which changed its line ends");
  return foreign("has a version of the age format that clusterctl does not read",
                 "decrypt it with age -d, and use the result");
}

// Hands out the lines of a header, and remembers whether the bytes ran out.
struct HeaderLines {
  std::string_view rest;
  bool ran_out = false;

  std::string_view next() {
    const size_t end = rest.find('\n');
    ran_out = ran_out || end == std::string_view::npos;
    if (ran_out) return {};
    const std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end + 1);
    return line;
  }
};

bool is_argument(const std::string& word) {
  const auto visible = [](char c) { return c >= '!' && c <= '~'; };
  return !word.empty() && std::all_of(word.begin(), word.end(), visible);
}

std::optional<Stanza> parse_stanza(std::string_view arguments, HeaderLines& lines) {
  Stanza out{split(arguments, ' '), ""};
  if (out.arguments.empty() ||
      !std::all_of(out.arguments.begin(), out.arguments.end(), is_argument))
    return std::nullopt;
  for (;;) {
    const std::string_view line = lines.next();
    const auto bytes = canonical_base64(line);
    if (!bytes || line.size() > kBodyColumns) return std::nullopt;
    out.body += *bytes;
    if (line.size() < kBodyColumns) return out;
  }
}

std::optional<Header> parse_stanzas_and_mac(HeaderLines& lines) {
  Header out;
  std::string_view line = lines.next();
  for (; line.starts_with(kStanzaMark); line = lines.next()) {
    auto stanza = parse_stanza(line.substr(kStanzaMark.size()), lines);
    if (!stanza) return std::nullopt;
    out.stanzas.push_back(std::move(*stanza));
  }
  if (out.stanzas.empty() || !line.starts_with(kMacMark)) return std::nullopt;
  out.mac = canonical_base64(line.substr(kMacMark.size())).value_or("");
  if (out.mac.size() != kMacBytes) return std::nullopt;
  return out;
}

}  // namespace

bool looks_encrypted(std::string_view start) {
  return start.starts_with(kAnyVersion) || is_armored(start);
}

Result<Header> parse_header(std::string_view start, std::string_view name) {
  start = start.substr(0, kMaxHeaderBytes);
  if (auto ok = check_version(start, name); !ok) return fail(ok.error());
  HeaderLines lines{start.substr(kVersionLine.size())};
  auto header = parse_stanzas_and_mac(lines);
  if (header) {
    header->size = start.size() - lines.rest.size();
    return std::move(*header);
  }
  if (!lines.ran_out) return damaged_file(name, "its header cannot be read");
  if (start.size() < kMaxHeaderBytes) return damaged_file(name, "it is cut off");
  return damaged_file(name, std::format("its header is longer than {} KiB", kMaxHeaderBytes >> 10));
}

std::string header_before_mac(const std::vector<Stanza>& stanzas) {
  std::string out(kVersionLine);
  for (const Stanza& stanza : stanzas) {
    out += std::format("{}{}\n", kStanzaMark, join(stanza.arguments, " "));
    // A body ends with a short line, which is empty after a full one.
    const std::string body = base64_encode(stanza.body);
    for (size_t at = 0; at <= body.size(); at += kBodyColumns)
      out += body.substr(at, kBodyColumns) + "\n";
  }
  return out + "---";
}

std::string header_text(const std::vector<Stanza>& stanzas, std::string_view mac) {
  return std::format("{} {}\n", header_before_mac(stanzas), base64_encode(mac));
}

std::optional<std::string> canonical_base64(std::string_view text) {
  auto bytes = base64_decode(text);
  if (bytes && base64_encode(*bytes) != text) return std::nullopt;
  return bytes;
}

std::unexpected<Error> damaged_file(std::string_view name, std::string_view why) {
  return fail(Code::kRefused, "damaged",
              std::format("the encrypted file {} is damaged: {}", one_line(name), why),
              "copy it again, or use another backup");
}

}  // namespace clusterctl::backup::age
