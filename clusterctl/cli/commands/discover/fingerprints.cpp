#include "cli/commands/discover/fingerprints.h"

#include <algorithm>
#include <format>
#include <vector>

#include "base/files.h"
#include "base/ssh_key.h"
#include "base/strings.h"
#include "base/text_file.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMaxFingerprintFile = 4 << 20;
constexpr std::string_view kFingerprintLead = "SHA256:";
constexpr size_t kFingerprintDigits = 43;

// Neither fingerprints nor keys have quotes, separators of cells, or characters beyond ASCII.
std::vector<std::string> words_of_row(std::string line) {
  const auto separates = [](char c) {
    return (c & 0x80) != 0 || std::string_view("\t,;|\"'").contains(c);
  };
  std::ranges::replace_if(line, separates, ' ');
  return split(line, ' ', true);
}

std::vector<std::string> fingerprints_in(const std::vector<std::string>& words) {
  std::vector<std::string> out;
  for (size_t i = 0; i < words.size(); ++i) {
    std::string found = i + 1 < words.size() ? ssh_fingerprint(words[i] + " " + words[i + 1]) : "";
    if (lower(words[i]).starts_with(lower(kFingerprintLead)))
      found = std::string(kFingerprintLead) + words[i].substr(kFingerprintLead.size());
    while (found.ends_with('=')) found.pop_back();
    if (found.size() == kFingerprintLead.size() + kFingerprintDigits) out.push_back(found);
  }
  return out;
}

bool is_table_head(const std::string& line) {
  const std::string text = lower(line);
  const auto has = [&text](const char* word) { return text.contains(word); };
  return (has("finger") || has("key")) && !has("sha256:") && !has("md5:") && !has("aaaa");
}

}  // namespace

Result<std::set<std::string>> read_fingerprints(const std::string& file) {
  const auto bytes = read_file(file, kMaxFingerprintFile);
  if (!bytes) return fail(bytes.error());
  const auto content = decode_text(*bytes, file);
  if (!content) return fail(content.error());
  std::set<std::string> out;
  size_t number = 0, odd_line = 0;
  for (const std::string& line : split(content->text, '\n')) {
    ++number;
    const auto words = words_of_row(line);
    if (words.empty() || words[0].starts_with('#')) continue;
    const auto found = fingerprints_in(words);
    if (found.empty() && out.empty() && is_table_head(line)) {
      odd_line = 0;  // The lines above were a title.
    } else if (found.empty() && odd_line == 0) {
      odd_line = number;
    }
    out.insert(found.begin(), found.end());
  }
  if (odd_line != 0) {
    return fail(Code::kInvalid, "bad_fingerprint",
                std::format("{}:{}: this line has no host key fingerprint", file, odd_line),
                "SHA256:… as ssh-keygen -lf shows it, or the public key itself");
  }
  if (!out.empty()) return out;
  return fail(
      Code::kInvalid, "bad_fingerprint", std::format("{} holds no fingerprint", file),
      "write one per line: SHA256:… as ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub shows it");
}

}  // namespace clusterctl::cli
