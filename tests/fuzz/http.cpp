// The input is what a client sends on one connection.
#include "base/strings.h"
#include "harness.h"
#include "http/body.h"
#include "http/paging.h"
#include "http/request_reader.h"
#include "http/response_writer.h"
#include "http/target.h"

namespace clusterctl::fuzz {
namespace {

using State = http::RequestReader::State;

// The limits are small, so that short inputs reach them.
constexpr http::RequestLimits kLimits{300, 600, 12, 200};
constexpr size_t kLargeBody = 500;

struct Received {
  std::vector<http::RawRequest> requests;
  std::string refusal;
};

Received receive(const std::vector<std::string_view>& pieces) {
  http::RequestReader reader(kLimits);
  reader.on_large_body([](const http::RawRequest& request) {
    return http::BodyLimit{request.method == "PUT" ? kLargeBody : 0};
  });
  Received out;
  for (const std::string_view piece : pieces) {
    for (reader.feed(piece); reader.state() == State::kReady; reader.feed(""))
      out.requests.push_back(reader.take());
    reader.take_expectation();
    if (reader.state() == State::kBad) break;
    require(reader.held() <= kLimits.header_bytes + kLargeBody, "the reader's memory is limited");
  }
  if (reader.state() != State::kBad) return out;
  const http::Rejection& rejection = reader.rejection();
  require(rejection.status / 100 == 4, "a refusal blames the client");
  require_line(rejection.message);
  http::Request refused;
  refused.target = reader.partial().target;
  require_line(http::loggable_path(refused));
  out.refusal = rejection.reason;
  return out;
}

bool same_request(const http::RawRequest& a, const http::RawRequest& b) {
  return a.method == b.method && a.target == b.target && a.minor == b.minor && a.body == b.body &&
         a.keep_alive == b.keep_alive && a.headers.fields() == b.headers.fields();
}

void check_framing(const http::RawRequest& request) {
  const auto length = request.headers.get("Content-Length");
  const bool chunked = request.headers.count("Transfer-Encoding") > 0;
  require(!length || !chunked, "a body has one framing");
  require(chunked || request.body.size() == (length ? std::stoull(std::string(*length)) : 0),
          "a body has its declared length");
  require(request.body.size() <= (request.method == "PUT" ? kLargeBody : kLimits.body),
          "a body is within its limit");
  for (const auto& [name, value] : request.headers.fields()) {
    require((name + value).find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos,
            "a field is one line");
  }
}

void read_target(http::Request& request) {
  require_line(http::loggable_path(request));
  if (!accepted(http::parse_target(request))) return;
  for (const std::string& segment : request.segments) {
    require(
        valid_utf8(segment) && segment.find_first_of(std::string_view("/\n\0", 3)) == segment.npos,
        "a segment is plain text", segment);
  }
  for (const auto& [name, value] : request.query)
    require(valid_utf8(name) && valid_utf8(value), "a query is UTF-8");
  accepted(request.query_bool("follow"));
  accepted(http::read_page_by_id(request, 10, 100));
  const auto page = http::read_page(request, 10, 100);
  if (!accepted(page)) return;
  require(page->limit >= 1 && page->limit <= 100, "a page is within its limit");
  accepted(http::number_cursor(*page));
}

void read_like_a_handler(const http::RawRequest& raw) {
  http::Request request;
  request.method = raw.method;
  request.target = raw.target;
  request.headers = raw.headers;
  request.body = raw.body;
  read_target(request);
  accepted(http::json_body(request));
  accepted(http::if_match(request));
  accepted(http::idempotency_key(request));
  http::accepts_gzip(request.headers);
}

}  // namespace

void fuzz_one(std::string_view input) {
  const Received whole = receive({input});
  for (const size_t longest : {1, 40}) {
    const Received cut = receive(pieces_of(input, longest));
    require(std::ranges::equal(whole.requests, cut.requests, same_request) &&
                whole.refusal == cut.refusal,
            "the pieces do not matter", whole.refusal + " / " + cut.refusal);
  }
  for (const http::RawRequest& request : whole.requests) {
    check_framing(request);
    read_like_a_handler(request);
  }
}

}  // namespace clusterctl::fuzz
