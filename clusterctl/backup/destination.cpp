#include "backup/destination.h"

#include <algorithm>
#include <cctype>

#include "backup/folder_destination.h"
#include "backup/s3_destination.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr size_t kLongestDestination = 500, kLongestS3Key = 256, kLargestAuthority = 64 << 10;
constexpr const char* kDestinationForms =
    "give the absolute path of a folder, or https://HOST/BUCKET[/PREFIX], such as "
    "https://s3.eu-west-1.amazonaws.com/backups";

std::unexpected<Error> bad_destination(std::string message, std::string hint) {
  return fail(Code::kInvalid, "bad_destination", std::move(message), std::move(hint));
}

bool is_made_of(std::string_view text, std::string_view signs) {
  return !text.empty() && text.size() <= kLongestS3Key && std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || signs.find(c) != signs.npos;
  });
}

Result<S3Address> read_s3_address(const std::string& url) {
  const size_t start = url.find("://") + 3;
  if (!url.starts_with("https://") && !url.starts_with("http://"))
    return bad_destination("the URL of an S3 bucket begins with https or http", kDestinationForms);
  if (url.contains('@'))
    return bad_destination("the URL must not hold keys", "use --access-key and --secret-key-file");
  const std::vector<std::string> parts = split(url.substr(start), '/', true);
  if (parts.size() < 2) return bad_destination("the URL names no bucket", kDestinationForms);
  if (!is_made_of(parts[0], ".-_:[]") ||
      !std::all_of(parts.begin() + 1, parts.end(), is_plain_file_name)) {
    return bad_destination("the URL has a character that is not allowed",
                           "use only letters, digits, dots, dashes and underscores in its path");
  }
  S3Address out{url.substr(0, start) + parts[0] + "/" + parts[1], ""};
  for (size_t i = 2; i < parts.size(); ++i) out.prefix += parts[i] + "/";
  return out;
}

Status check_s3_settings(const DestinationSettings& s) {
  if (s.access_key.empty() || s.secret_key.empty()) {
    return bad_destination("an S3 bucket needs an access key and a secret key",
                           "give --access-key and --secret-key-file");
  }
  if (!is_made_of(s.access_key, "._-:@+=$"))
    return bad_destination("the access key has a character that is not allowed", "copy it again");
  if (s.secret_key.size() > kLongestS3Key || one_line(s.secret_key) != s.secret_key)
    return bad_destination("the secret key is not one short line", "give only the key itself");
  if (!s.region.empty() && (!is_made_of(s.region, "._-") || s.region.size() > 60))
    return bad_destination("the region is not one word", "give a name such as eu-west-1");
  if (!s.ca.empty() &&
      (s.ca.size() > kLargestAuthority || !s.ca.contains("-----BEGIN CERTIFICATE-----") ||
       s.ca.contains("PRIVATE KEY"))) {
    return bad_destination("the authority is not a certificate in PEM format",
                           "give only the certificate, without its key");
  }
  if (!s.ca.empty() && s.url.starts_with("http://"))
    return bad_destination("an authority needs a URL with https", "correct the URL");
  return {};
}

}  // namespace

bool is_destination_url(std::string_view text) {
  const size_t colon = text.find("://");
  return colon != text.npos && is_made_of(text.substr(0, colon), "+");
}

bool is_plain_file_name(std::string_view name) {
  return is_made_of(name, "._-") && name[0] != '.';
}

std::unexpected<Error> destination_failed(std::string message, std::string hint) {
  return fail(Code::kConflict, "destination_failed", std::move(message), std::move(hint));
}

Result<std::unique_ptr<Destination>> open_destination(DestinationSettings settings) {
  const std::string& url = settings.url;
  if (url.size() > kLongestDestination || one_line(url) != url)
    return bad_destination("the destination is not one short line", kDestinationForms);
  if (is_destination_url(url)) {
    auto address = read_s3_address(url);
    if (!address) return fail(address.error());
    if (auto ok = check_s3_settings(settings); !ok) return fail(ok.error());
    return make_s3_destination(std::move(*address), std::move(settings));
  }
  if (!url.starts_with('/'))
    return bad_destination("the destination is neither a URL nor a full path", kDestinationForms);
  if (!(settings.region + settings.access_key + settings.secret_key + settings.ca).empty())
    return bad_destination("a folder takes no region, keys or authority", "leave them out");
  return make_folder_destination(std::move(settings));
}

}  // namespace clusterctl::backup
