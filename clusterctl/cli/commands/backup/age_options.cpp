#include "cli/commands/backup/age_options.h"

#include <format>

#include "backup/age_keys.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "cli/session.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMaxAgeKeyFile = 64 << 10;

// A user may give the secret in place of its file, so an error repeats only a name that exists.
Result<std::string> read_age_key_file(const std::string& name, std::string_view option) {
  auto bytes = read_file(name == "-" ? "/dev/stdin" : name, kMaxAgeKeyFile);
  if (bytes) return bytes;
  Error error = bytes.error();
  std::error_code ec;
  if (!fs::exists(name, ec) && error.code != Code::kForbidden)
    error.message = std::format("the file that {} names does not exist", option);
  error.hint = std::format("give {} a readable file, or - for standard input", option);
  return fail(std::move(error));
}

Result<std::string> read_age_passphrase(const std::vector<std::string>& files) {
  if (files.size() > 1)
    return fail(Code::kInvalid, "usage", "a backup has one passphrase", "give one file");
  auto bytes = read_age_key_file(files.front(), "--passphrase-file");
  if (!bytes) return bytes;
  return backup::age::parse_passphrase_file(*bytes, files.front());
}

Result<std::string> ask_age_passphrase(Terminal& terminal, std::string_view question) {
  std::string answer = terminal.ask(question, true);
  if (!trim(answer).empty()) return answer;
  return fail(Code::kInvalid, "bad_passphrase", "the passphrase is empty",
              "run the command again; nothing was changed");
}

Result<std::string> ask_new_age_passphrase(Terminal& terminal) {
  if (!terminal.can_ask()) {
    return fail(Code::kInvalid, "usage", "--encrypt needs a terminal to ask for a passphrase",
                "use --passphrase-file, --recipient or --recipients-file");
  }
  auto first = ask_age_passphrase(terminal, "Passphrase for the backup: ");
  if (!first || *first == terminal.ask("Repeat the passphrase: ", true)) return first;
  return fail(Code::kInvalid, "bad_passphrase", "the two passphrases differ",
              "run the command again; nothing was changed");
}

Result<std::vector<std::string>> read_age_recipients(std::vector<std::string> keys,
                                                     const std::vector<std::string>& files) {
  for (size_t i = 0; i < keys.size(); ++i) {
    const Status ok = backup::check_age_recipient(keys[i]);
    if (ok) continue;
    Error error = ok.error();
    if (keys.size() > 1) error.message += std::format(" (number {} of {})", i + 1, keys.size());
    return fail(std::move(error));
  }
  for (const std::string& file : files) {
    const auto bytes = read_age_key_file(file, "--recipients-file");
    if (!bytes) return fail(bytes.error());
    const auto more = backup::age::parse_recipients_file(*bytes, file);
    if (!more) return fail(more.error());
    keys.insert(keys.end(), more->begin(), more->end());
  }
  return keys;
}

// Returns the files as one text. Each is checked alone, so that an error names its file.
Result<std::string> read_age_identities(const std::vector<std::string>& files) {
  std::string text;
  for (const std::string& file : files) {
    auto bytes = read_age_key_file(file, "--identity");
    if (!bytes) return bytes;
    if (const auto keys = backup::age::parse_identity_file(*bytes, file); !keys)
      return fail(keys.error());
    text += decode_text(*bytes, file)->text + "\n";
  }
  return text;
}

}  // namespace

void AgeLockOptions::add_to(Options& options) {
  options.list("--recipient", "KEY", recipients_, "encrypt to this public key, age1...", true);
  options.list("--recipients-file", "FILE", recipients_files_,
               "encrypt to the public keys in this file, one on each line");
  options.list("--passphrase-file", "FILE", passphrase_files_,
               "encrypt with the passphrase in this file");
  options.flag("--encrypt", encrypt_, "ask for a passphrase, and encrypt with it");
}

Result<backup::AgeLock> AgeLockOptions::read(Session& session) const {
  if (!recipients_.empty() || !recipients_files_.empty()) {
    if (!passphrase_files_.empty() || encrypt_) {
      return fail(Code::kInvalid, "usage", "a backup has either recipients or a passphrase",
                  std::format("leave out {}", encrypt_ ? "--encrypt" : "--passphrase-file"));
    }
    const auto recipients = read_age_recipients(recipients_, recipients_files_);
    if (!recipients) return fail(recipients.error());
    return backup::AgeLock{*recipients, ""};
  }
  if (passphrase_files_.empty() && !encrypt_) return backup::AgeLock{};
  const auto passphrase = passphrase_files_.empty() ? ask_new_age_passphrase(session.terminal)
                                                    : read_age_passphrase(passphrase_files_);
  if (!passphrase) return fail(passphrase.error());
  if (trim(*passphrase) != *passphrase)
    session.note("warning: the passphrase begins or ends with a space, which is a part of it");
  return backup::AgeLock{{}, *passphrase};
}

void AgeKeyOptions::add_to(Options& options) {
  options.list("--identity", "FILE", identity_files_,
               "decrypt with the secret key in this file, which age-keygen wrote");
  options.list("--passphrase-file", "FILE", passphrase_files_,
               "decrypt with the passphrase in this file");
}

Result<backup::AgeKeys> AgeKeyOptions::read(Session& session, const fs::path& archive) const {
  if (!backup::is_age_file(archive)) return backup::AgeKeys{};
  const auto needs_passphrase = backup::age_needs_passphrase(archive);
  if (!needs_passphrase) return fail(needs_passphrase.error());
  const auto missing = [&archive](std::string_view how, const char* hint) {
    return fail(Code::kRefused, "needs_key",
                std::format("{} is encrypted {}", one_line(archive.string()), how), hint);
  };
  if (!*needs_passphrase) {
    if (identity_files_.empty())
      return missing("to a public key", "give the file with its secret key as --identity FILE");
    const auto identities = read_age_identities(identity_files_);
    if (!identities) return fail(identities.error());
    return backup::AgeKeys{*identities, ""};
  }
  if (passphrase_files_.empty() && !session.terminal.can_ask())
    return missing("with a passphrase", "use --passphrase-file FILE, or run this in a terminal");
  const auto passphrase = passphrase_files_.empty()
                              ? ask_age_passphrase(session.terminal, "Passphrase of the backup: ")
                              : read_age_passphrase(passphrase_files_);
  if (!passphrase) return fail(passphrase.error());
  return backup::AgeKeys{"", *passphrase};
}

}  // namespace clusterctl::cli
