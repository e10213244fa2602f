#include "cli/commands/backup/destination_options.h"

#include <format>

#include "base/strings.h"
#include "base/text_file.h"
#include "cli/session.h"

namespace clusterctl::cli {
namespace {

// A user may give the secret in place of its file, so an error does not repeat the name.
Result<std::string> read_s3_file(const std::string& file, std::string_view option) {
  if (file.empty()) return "";
  const auto content =
      read_file(file == "-" ? "/dev/stdin" : file, size_t{64} << 10)
          .and_then([&](const std::string& bytes) { return decode_settings(bytes, option); });
  if (content && !trim(*content).empty()) return trim(*content);
  return fail(Code::kInvalid, "usage",
              std::format("the file that {} names is empty or cannot be read", option),
              "give a readable file, or - for standard input");
}

}  // namespace

void S3Options::add_to(Options& options) {
  options.value("--access-key", "ID", access_key_, "for S3: the id of the key");
  options.value("--secret-key-file", "FILE", secret_file_,
                "for S3: the file with the secret key, or -; default: ask on the terminal");
  options.value("--region", "NAME", region_, "for S3: the bucket's region; default: us-east-1");
  options.value("--s3-ca", "FILE", ca_file_, "for S3: trust this private CA");
}

Result<backup::DestinationSettings> S3Options::read(Session& session) const {
  auto secret = read_s3_file(secret_file_, "--secret-key-file");
  if (!secret) return fail(secret.error());
  const auto ca = read_s3_file(ca_file_, "--s3-ca");
  if (!ca) return fail(ca.error());
  if (secret->empty() && !access_key_.empty() && session.terminal.can_ask())
    secret = trim(session.terminal.ask("Secret key of S3: ", true));
  return backup::DestinationSettings{"", region_, access_key_, *secret, *ca};
}

}  // namespace clusterctl::cli
