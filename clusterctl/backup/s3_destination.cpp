// libcurl signs the requests. Its version 7.88 signs the query as it is written, and knows the
// digest of an upload only from the header x-amz-content-sha256, which it does not add. So each
// query here is sorted and escaped as the signature demands, and each request has that header.
#include "backup/s3_destination.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <format>
#include <functional>
#include <optional>

#include "backup/content_md5.h"
#include "base/curl_handles.h"
#include "base/digest.h"
#include "base/pause.h"
#include "base/strings.h"

namespace clusterctl::backup {
namespace {

constexpr size_t kLargestS3Answer = 8 << 20;
constexpr int kMostS3Pages = 100, kMostS3Tries = 4;
constexpr std::chrono::milliseconds kPauseAfterS3Failure{200};
constexpr long kSlowestBytesPerSecond = 1024;
constexpr const char* kDefaultRegion = "us-east-1";

constexpr std::pair<std::string_view, const char*> kS3Hints[] = {
    {"SignatureDoesNotMatch", "give the right secret key, and check the region"},
    {"InvalidAccessKeyId", "give the right access key"},
    {"AccessDenied", "let this key list the bucket, and get, put and delete its objects"},
    {"NoSuchBucket", "create the bucket, or correct the URL"},
    {"NoSuchKey", "write the URL as https://HOST/BUCKET, and check that the file is there"},
    {"RequestTimeTooSkewed", "set the clock of this machine or of the server"},
    {"AuthorizationHeaderMalformed", "give the bucket's region with --region"},
    {"SlowDown", "the server is overloaded; try again later"},
    {"EntityTooLarge", "this server takes no file of that size; use a folder"},
    {"QuotaExceeded", "free some space there, or lower --keep-copies"},
    {"XMinioStorageFull", "free some space there, or lower --keep-copies"},
};

// Returns the content of the next element of this name, and moves `xml` behind it.
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view name) {
  const std::string open = std::format("<{}>", name), close = std::format("</{}>", name);
  const size_t start = xml.find(open);
  const size_t end = start == xml.npos ? start : xml.find(close, start);
  if (end == xml.npos) return std::nullopt;
  const std::string_view content = xml.substr(start + open.size(), end - start - open.size());
  xml.remove_prefix(end + close.size());
  return content;
}

std::string_view element_of(std::string_view xml, std::string_view name) {
  return take_element(xml, name).value_or("");
}

std::string escape_for_s3(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = std::isalnum(byte) != 0 || c == '-' || c == '.' || c == '_' || c == '~';
    out += plain ? std::string(1, c) : std::format("%{:02X}", byte);
  }
  return out;
}

struct S3Request {
  const char* method;
  std::string what;  // completes "cannot …"
  std::string url;
  std::string sha256 = sha256_hex("");
  int upload = -1;
  curl_off_t upload_bytes = 0;
  std::string md5 = {};
  std::function<Status(std::string_view)> download = nullptr;

  // The transfer sets these.
  CURL* handle = nullptr;
  long status = 0;
  std::string answer = {};
  Status written = {};
};

long status_of_s3(CURL* handle) {
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  return status;
}

size_t receive_from_s3(char* data, size_t, size_t size, void* context) {
  S3Request& request = *static_cast<S3Request*>(context);
  if (request.download && status_of_s3(request.handle) == 200) {
    request.written = request.download({data, size});
    return request.written ? size : 0;
  }
  request.answer.append(data, size);
  return request.answer.size() <= kLargestS3Answer ? size : 0;
}

size_t send_to_s3(char* data, size_t size, size_t count, void* context) {
  const ssize_t got = ::read(static_cast<S3Request*>(context)->upload, data, size * count);
  return got < 0 ? size_t{CURL_READFUNC_ABORT} : static_cast<size_t>(got);
}

int s3_should_stop(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

class S3Destination final : public Destination {
 public:
  S3Destination(S3Address address, DestinationSettings settings)
      : address_(std::move(address)), settings_(std::move(settings)) {}

  Status make_folder(const std::string&) override { return {}; }

  Result<Listing> list(const std::string& folder) override {
    const std::string prefix = address_.prefix + folder + (folder.empty() ? "" : "/");
    Listing out;
    std::string token;
    for (int page = 0; page < kMostS3Pages; ++page) {
      S3Request request{
          "GET", "list",
          std::format("{}?{}delimiter=%2F&list-type=2{}", address_.bucket,
                      token.empty() ? "" : "continuation-token=" + escape_for_s3(token) + "&",
                      prefix.empty() ? "" : "&prefix=" + escape_for_s3(prefix))};
      if (auto ok = send(request); !ok) return fail(ok.error());
      auto next = read_s3_listing(request.answer, prefix, out);
      if (!next) return failed(request, next.error().message, next.error().hint);
      if (next->empty()) return out;
      token = std::move(*next);
    }
    return destination_failed(settings_.url + " has too many files", "use a prefix of its own");
  }

  Status put(const std::string& name, const fs::path& file, const std::string& sha256) override {
    const Fd in(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat info{};
    if (!in.valid() || ::fstat(in.get(), &info) != 0)
      return destination_failed(errno_error("read", file).message, "");
    S3Request request{"PUT", "write to", url_of(name), sha256, in.get(), info.st_size};
    request.md5 = content_md5(file);
    return send(request);
  }

  Status get(const std::string& name, const fs::path& file) override {
    const Fd out(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!out.valid()) return destination_failed(errno_error("create", file).message, "");
    S3Request request{"GET", std::format("read {} from", name), url_of(name)};
    request.download = [&](std::string_view piece) { return write_all(out.get(), piece); };
    if (auto ok = send(request); !ok || ::fsync(out.get()) == 0) return ok;
    return destination_failed(errno_error("write", file).message, "");
  }

  Result<FileContent> read(const std::string& name) override {
    FileContent out;
    Sha256Stream digest;
    S3Request request{"GET", std::format("read {} from", name), url_of(name)};
    request.download = [&](std::string_view piece) {
      digest.add(piece);
      out.head += piece.substr(0, kHeadBytes - out.head.size());
      return Status();
    };
    if (auto ok = send(request); !ok) return fail(ok.error());
    out.sha256 = digest.finish();
    return out;
  }

  Status remove(const std::string& name) override {
    S3Request request{"DELETE", "delete from", url_of(name)};
    Status done = send(request);
    return element_of(request.answer, "Code") == "NoSuchKey" ? Status() : done;
  }

 private:
  std::string url_of(const std::string& name) const {
    return address_.bucket + "/" + address_.prefix + name;
  }

  std::unexpected<Error> failed(const S3Request& request, std::string_view why,
                                std::string hint) const {
    return destination_failed(std::format("cannot {} {}: {}", request.what, settings_.url,
                                          truncate_utf8(one_line(why), 200)),
                              std::move(hint));
  }

  void set_connection(CURL* h) {
    const long seconds = std::chrono::ceil<std::chrono::seconds>(settings_.patience).count();
    const std::string signing =
        std::format("aws:amz:{}:s3", settings_.region.empty() ? kDefaultRegion : settings_.region);
    curl_easy_setopt(h, CURLOPT_AWS_SIGV4, signing.c_str());
    curl_easy_setopt(h, CURLOPT_USERNAME, settings_.access_key.c_str());
    curl_easy_setopt(h, CURLOPT_PASSWORD, settings_.secret_key.c_str());
    curl_easy_setopt(h, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(h, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl_easy_setopt(h, CURLOPT_USERAGENT, "clusterctl");
    curl_easy_setopt(h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(h, CURLOPT_QUICK_EXIT, 1L);  // Slow DNS must not delay a shutdown.
    curl_easy_setopt(h, CURLOPT_OPENSOCKETFUNCTION, open_private_socket);
    curl_easy_setopt(h, CURLOPT_CONNECTTIMEOUT, seconds);
    curl_easy_setopt(h, CURLOPT_LOW_SPEED_LIMIT, kSlowestBytesPerSecond);
    curl_easy_setopt(h, CURLOPT_LOW_SPEED_TIME, seconds);
    curl_easy_setopt(h, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(h, CURLOPT_XFERINFOFUNCTION, s3_should_stop);
    curl_easy_setopt(h, CURLOPT_XFERINFODATA, &settings_.stop);
    curl_blob authority{settings_.ca.data(), settings_.ca.size(), CURL_BLOB_COPY};
    if (!settings_.ca.empty()) curl_easy_setopt(h, CURLOPT_CAINFO_BLOB, &authority);
  }

  // S3 expects its clients to repeat a request that gets 500 or 503.
  Status send(S3Request& request) {
    for (int tries = 1;; ++tries) {
      Status done = send_once(request);
      if (request.status < 500 || tries == kMostS3Tries ||
          !pause_for(tries * kPauseAfterS3Failure, settings_.stop))
        return done;
      request.answer.clear();
      if (request.upload >= 0) ::lseek(request.upload, 0, SEEK_SET);
    }
  }

  Status send_once(S3Request& request) {
    char error[CURL_ERROR_SIZE] = {};
    const CurlList headers(
        curl_slist_append(nullptr, ("x-amz-content-sha256: " + request.sha256).c_str()));
    if (headers && !request.md5.empty())
      curl_slist_append(headers.get(), ("Content-MD5: " + request.md5).c_str());
    const CurlEasy easy(curl_easy_init());
    CURL* const h = request.handle = easy.get();
    if (!h) return failed(request, "libcurl cannot be started", "");
    set_connection(h);
    curl_easy_setopt(h, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(h, CURLOPT_CUSTOMREQUEST, request.method);
    curl_easy_setopt(h, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(h, CURLOPT_ERRORBUFFER, error);
    curl_easy_setopt(h, CURLOPT_WRITEFUNCTION, receive_from_s3);
    curl_easy_setopt(h, CURLOPT_WRITEDATA, &request);
    if (request.upload >= 0) {
      curl_easy_setopt(h, CURLOPT_UPLOAD, 1L);
      curl_easy_setopt(h, CURLOPT_INFILESIZE_LARGE, request.upload_bytes);
      curl_easy_setopt(h, CURLOPT_READFUNCTION, send_to_s3);
      curl_easy_setopt(h, CURLOPT_READDATA, &request);
    }
    const CURLcode code = curl_easy_perform(h);
    request.status = status_of_s3(h);
    if (!request.written)
      return failed(request, request.written.error().message, "check the disk of this machine");
    if (request.status >= 300) return refused(request);
    if (code == CURLE_OK) return {};
    if (code == CURLE_OPERATION_TIMEDOUT)
      return failed(request, "the server does not answer in time", "check it and the network");
    return failed(request, error[0] ? error : curl_easy_strerror(code),
                  code == CURLE_PEER_FAILED_VERIFICATION
                      ? "check the host's name, and give a private CA with --s3-ca FILE"
                      : "check the URL, the server and the network");
  }

  // The rest of the answer is not shown, since it may quote the request.
  std::unexpected<Error> refused(const S3Request& request) const {
    const std::string_view word = element_of(request.answer, "Code");
    const auto* const row =
        std::ranges::find(kS3Hints, word, [](const auto& r) { return r.first; });
    std::string why = trim(std::format("the server answers {} {}", request.status, word));
    if (row != std::end(kS3Hints)) return failed(request, why, row->second);
    // A redirection is not followed, because the key was given for this server only.
    const bool redirects = request.status < 400;
    const std::string_view more = element_of(request.answer, redirects ? "Endpoint" : "Message");
    if (!more.empty()) why += std::format("{} {}", redirects ? " to" : ":", more);
    return failed(request, why,
                  redirects ? "name the server of the bucket's region in the URL, and give --region"
                            : "see the log of that server");
  }

  const S3Address address_;
  DestinationSettings settings_;
};

}  // namespace

Result<std::string> read_s3_listing(std::string_view xml, std::string_view prefix, Listing& out) {
  const std::string_view token = element_of(xml, "NextContinuationToken");
  const bool goes_on = element_of(xml, "IsTruncated") == "true";
  if (xml.find("</ListBucketResult>") == xml.npos || (goes_on && token.empty()))
    return destination_failed("the answer is not a list of S3",
                              "name the bucket in the URL's path");
  const auto plain_name = [&](std::string_view key) {
    const bool fits = key.starts_with(prefix) && is_plain_file_name(key.substr(prefix.size()));
    return std::string(fits ? key.substr(prefix.size()) : "");
  };
  for (std::string_view rest = xml; const auto file = take_element(rest, "Contents");) {
    const std::string name = plain_name(element_of(*file, "Key"));
    const std::string_view size = element_of(*file, "Size");
    if (!name.empty()) std::from_chars(size.data(), size.data() + size.size(), out.files[name]);
  }
  for (std::string_view rest = xml; const auto folder = take_element(rest, "CommonPrefixes");) {
    std::string_view key = element_of(*folder, "Prefix");
    if (key.ends_with('/')) key.remove_suffix(1);
    if (std::string name = plain_name(key); !name.empty()) out.folders.insert(std::move(name));
  }
  return std::string(goes_on ? token : "");
}

std::unique_ptr<Destination> make_s3_destination(S3Address address, DestinationSettings settings) {
  return std::make_unique<S3Destination>(std::move(address), std::move(settings));
}

}  // namespace clusterctl::backup
