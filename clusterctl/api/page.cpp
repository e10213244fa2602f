#include "api/page.h"

#include <algorithm>
#include <format>
#include <map>

#include "api/page_files.h"
#include "base/digest.h"
#include "http/gzip.h"

namespace clusterctl::api {
namespace {

constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'{}; img-src "
    "'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

struct PreparedFile {
  http::SharedText plain, gzipped;
  std::string tag;  // in quotes
};

// A policy cannot name an IPv6 address, so the page only shows such a controller.
std::string page_policy(const std::vector<std::string>& controllers) {
  std::string others;
  for (const std::string& url : controllers) {
    if (url.find_first_of("[; ") == std::string::npos) others += " " + url + "/healthz";
  }
  return std::format(kPagePolicy, others);
}

std::string page_digest(std::string_view text) {
  return sha256_hex(text).substr(0, 16);
}

// The files are compressed at the first request, so a daemon whose page nobody opens pays nothing.
const std::map<std::string_view, PreparedFile>& prepared_files() {
  static const auto kFiles = [] {
    std::map<std::string_view, PreparedFile> out;
    for (const PageFile& file : embedded_page_files()) {
      out[file.path] = {std::make_shared<const std::string>(file.content),
                        http::gzip(file.content, http::kBestCompression),
                        std::format("\"{}\"", page_digest(file.content))};
    }
    return out;
  }();
  return kFiles;
}

std::string_view page_path(const Request& request) {
  return std::string_view(request.target).substr(0, request.target.find('?'));
}

const char* page_content_type(std::string_view path) {
  if (path.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  if (path.ends_with(".svg")) return "image/svg+xml";
  return "text/html; charset=utf-8";
}

}  // namespace

bool asks_for_page(const Request& request) {
  return (request.method == "GET" || request.method == "HEAD") &&
         std::ranges::count(embedded_page_files(), page_path(request), &PageFile::path) > 0;
}

bool probes_for_leader(const Request& request) {
  return request.method == "GET" && request.target == "/healthz" &&
         request.peer.transport == http::Transport::kTcp;
}

Response page_response(const Request& request, const std::vector<std::string>& controllers) {
  const PreparedFile& file = prepared_files().at(page_path(request));
  Response out;
  // The tag is weak because it stands for both encodings.
  out.headers = {{"ETag", "W/" + file.tag},
                 {"Cache-Control", "no-cache"},
                 {"Vary", "Accept-Encoding"},
                 {"Content-Security-Policy", page_policy(controllers)},
                 {"Referrer-Policy", "no-referrer"}};
  const std::string_view known = request.headers.get("If-None-Match").value_or("");
  if (known == "*" || known.contains(file.tag)) {
    out.status = 304;
    return out;
  }
  out.content_type = page_content_type(page_path(request));
  out.shared = file.plain;
  out.gzipped = file.gzipped;
  return out;
}

const std::string& page_version() {
  static const std::string kVersion = [] {
    std::string all;
    for (const auto& [path, file] : prepared_files()) all += std::format("{} {}\n", path, file.tag);
    return page_digest(all);
  }();
  return kVersion;
}

}  // namespace clusterctl::api
