// The bytes of answers: heads, compression, and which answers have no body.
#include "http/response_writer.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include "http/gzip.h"
#include "http/problem.h"

namespace clusterctl::http {
namespace {

const ResponseWriter kWriter{std::chrono::milliseconds(60'500)};

RawRequest asks(std::string method, std::string accept_encoding = "") {
  RawRequest request;
  request.method = std::move(method);
  if (!accept_encoding.empty()) request.headers.add("accept-encoding", accept_encoding);
  return request;
}

SharedText long_text() {
  return std::make_shared<const std::string>(std::string(100'000, 'a') + "end");
}

std::string written(const RawRequest& request, const Response& response, bool keep_alive = true) {
  const ResponseWriter::Written out = kWriter.write(request, response, keep_alive);
  return out.bytes + (out.body ? *out.body : "");
}

std::string body_of(const std::string& answer) {
  return answer.substr(answer.find("\r\n\r\n") + 4);
}

std::string unpacked(std::string packed) {
  std::string out(1 << 20, '\0');
  z_stream stream{};
  EXPECT_EQ(inflateInit2(&stream, 16 + MAX_WBITS), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END);
  EXPECT_EQ(stream.avail_in, 0u) << "bytes after the end";
  out.resize(stream.total_out);
  inflateEnd(&stream);
  return out;
}

TEST(ResponseWriterTest, WritesHeadAndBody) {
  EXPECT_EQ(
      written(asks("GET"), Response::json(Json{{"a", 1}}, 201).with("Location", "/v1/x")),
      "HTTP/1.1 201 Created\r\nContent-Type: application/json\r\nLocation: /v1/x\r\n"
      "Content-Length: 8\r\nAccept-Ranges: none\r\nKeep-Alive: timeout=60\r\n\r\n{\"a\":1}\n");
  EXPECT_EQ(written(asks("POST"), Response::text(""), false),
            "HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: 0\r\n"
            "Accept-Ranges: none\r\nConnection: close\r\n\r\n");
}

TEST(ResponseWriterTest, AnAnswerWithoutContentTypeHasNoBody) {
  Response response;
  response.status = 202;
  response.body = "never sent";
  EXPECT_EQ(written(asks("GET", "gzip"), response),
            "HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\nAccept-Ranges: none\r\n"
            "Keep-Alive: timeout=60\r\n\r\n");
}

TEST(ResponseWriterTest, NoContentAndNotModifiedHaveNeitherBodyNorLength) {
  for (const int status : {204, 304}) {
    const std::string answer = written(asks("GET", "gzip"), Response::text("text", status));
    EXPECT_EQ(answer.find("Content-Length"), std::string::npos) << answer;
    EXPECT_EQ(body_of(answer), "");
  }
}

TEST(ResponseWriterTest, HeadGetsTheHeadOfGet) {
  for (const char* encoding : {"", "gzip"}) {
    for (const Response& response : {Response::text(*long_text()), Response::json(long_text()),
                                     Response::json(Json::object()), Response::no_content()}) {
      const std::string get = written(asks("GET", encoding), response);
      EXPECT_EQ(written(asks("HEAD", encoding), response), get.substr(0, get.find("\r\n\r\n") + 4));
    }
  }
}

TEST(ResponseWriterTest, CompressesTextAndJsonForClientsThatAcceptGzip) {
  for (const Response& response : {Response::text(*long_text()), Response::json(long_text())}) {
    const std::string answer = written(asks("GET", "br, GZip"), response);
    const std::string body = body_of(answer);
    EXPECT_NE(answer.find("\r\nContent-Encoding: gzip\r\n"), std::string::npos);
    EXPECT_NE(answer.find("\r\nContent-Length: " + std::to_string(body.size()) + "\r\n"),
              std::string::npos);
    EXPECT_LT(body.size(), 1000u);
    EXPECT_EQ(unpacked(body), *long_text());
  }
  const std::string problem = written(asks("GET", "gzip"), problem_response(404, "x", "y"));
  EXPECT_EQ(problem.find("Content-Encoding"), std::string::npos);
  EXPECT_EQ(Json::parse(body_of(problem))["status"], 404);
}

TEST(ResponseWriterTest, ReadsTheWeightOfGzip) {
  const std::pair<const char*, bool> cases[] = {
      {"gzip", true},          {"deflate, gzip;q=1.0", true},
      {"gzip; q=0.5", true},   {"gzip;q=0.001", true},
      {"gzip;q=0", false},     {"gzip ; Q=0.000", false},
      {"br, gzip;q=0", false}, {"gzipped", false},
      {"identity", false},
  };
  for (const auto& [encoding, accepted] : cases) {
    const std::string answer = written(asks("GET", encoding), Response::text("text"));
    EXPECT_EQ(answer.find("Content-Encoding") != std::string::npos, accepted) << encoding;
  }
}

TEST(ResponseWriterTest, ASharedBodyIsNotCopied) {
  const SharedText text = long_text();
  const ResponseWriter::Written out = kWriter.write(asks("GET"), Response::json(text), true);
  EXPECT_EQ(out.body, text);
  EXPECT_LT(out.bytes.size(), 1000u);
  EXPECT_FALSE(kWriter.write(asks("GET", "gzip"), Response::json(text), true).body);
  EXPECT_FALSE(kWriter.write(asks("HEAD"), Response::json(text), true).body);
}

TEST(ResponseWriterTest, AValueCannotBeginAnotherField) {
  const std::string answer =
      written(asks("GET"), Response::text("x").with("X-A", "a\r\nInjected: 1\n").with("X-B", ""));
  EXPECT_NE(answer.find("\r\nX-A: a  Injected: 1\r\nX-B: \r\n"), std::string::npos) << answer;
}

TEST(GzipTest, GivesBackWhatWentIn) {
  std::string mixed;
  for (int i = 0; i < 200'000; ++i) mixed += static_cast<char>((i * 7919 + i / 251) % 256);
  for (const std::string& text : {std::string(), std::string("x"), mixed}) {
    EXPECT_EQ(unpacked(*gzip(text)), text);
  }
}

}  // namespace
}  // namespace clusterctl::http
