// The bytes of answers: heads, compression, and which answers have no body.
#include <gtest/gtest.h>
#include <zlib.h>

#include "http/engine_fixture.h"
#include "http/gzip.h"
#include "http/problem.h"

namespace clusterctl::http {
namespace {

using Fields = std::map<std::string, std::string>;

class ResponseTest : public EngineTest {
 protected:
  void SetUp() override {
    EngineTest::SetUp();
    start();
  }
  Response handle(Request&) override {
    const std::lock_guard lock(mutex_);
    return std::move(next_);
  }
  // Returns what a client gets of the response, without the two fields that change.
  RawAnswer sent(Response response, const std::string& encoding = "",
                 const std::string& method = "GET") {
    {
      const std::lock_guard lock(mutex_);
      next_ = std::move(response);
    }
    auto client = local();
    client.send(method + " / HTTP/1.1\r\nHost: x\r\nAccept-Encoding: " + encoding + "\r\n\r\n");
    shutdown(client.fd(), SHUT_WR);
    RawAnswer answer = client.answer(method == "HEAD");
    EXPECT_EQ(client.receive_all(), "");
    EXPECT_EQ(answer.headers.erase("date") + answer.headers.erase("x-request-id"), 2U);
    return answer;
  }

  std::mutex mutex_;
  Response next_;
};

SharedText long_text() {
  return std::make_shared<const std::string>(std::string(100'000, 'a') + "end");
}

Response long_response(bool shared) {
  return shared ? Response::json(long_text()) : Response::text(*long_text());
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

TEST_F(ResponseTest, WritesHeadAndBody) {
  const RawAnswer answer = sent(Response::json(Json{{"a", 1}}, 201).with("Location", "/v1/x"));
  EXPECT_EQ(answer.status, 201);
  EXPECT_EQ(answer.headers, (Fields{{"content-type", "application/json"},
                                    {"location", "/v1/x"},
                                    {"content-length", "8"},
                                    {"accept-ranges", "none"},
                                    {"keep-alive", "timeout=60"}}));
  EXPECT_EQ(answer.body, "{\"a\":1}\n");
}

TEST_F(ResponseTest, AnAnswerWithoutContentTypeHasNoBody) {
  Response response;
  response.body = "never sent";
  EXPECT_EQ(
      sent(std::move(response), "gzip").headers,
      (Fields{{"content-length", "0"}, {"accept-ranges", "none"}, {"keep-alive", "timeout=60"}}));
}

TEST_F(ResponseTest, NoContentAndNotModifiedHaveNeitherBodyNorLength) {
  for (const int status : {204, 304})
    EXPECT_FALSE(sent(Response::text("text", status), "gzip").headers.contains("content-length"));
}

TEST_F(ResponseTest, HeadGetsTheHeadOfGet) {
  for (const char* encoding : {"", "gzip"}) {
    for (const bool shared : {false, true})
      EXPECT_EQ(sent(long_response(shared), encoding, "HEAD").headers,
                sent(long_response(shared), encoding).headers);
  }
}

TEST_F(ResponseTest, CompressesTextAndJsonForClientsThatAcceptGzip) {
  for (const bool shared : {false, true}) {
    RawAnswer answer = sent(long_response(shared), "br, GZip");
    EXPECT_EQ(answer.headers["content-encoding"], "gzip");
    EXPECT_LT(answer.body.size(), 1000u);
    EXPECT_EQ(unpacked(answer.body), *long_text());
  }
  EXPECT_EQ(Json::parse(sent(problem_response(404, "x", "y"), "gzip").body)["status"], 404);
}

TEST_F(ResponseTest, ReadsTheWeightOfGzip) {
  const std::pair<const char*, bool> cases[] = {
      {"gzip", true},          {"deflate, gzip;q=1.0", true},
      {"gzip; q=0.5", true},   {"gzip;q=0.001", true},
      {"gzip;q=0", false},     {"gzip ; Q=0.000", false},
      {"br, gzip;q=0", false}, {"gzipped", false},
      {"identity", false},
  };
  for (const auto& [encoding, accepted] : cases) {
    EXPECT_EQ(sent(Response::text("text"), encoding).headers.contains("content-encoding"), accepted)
        << encoding;
  }
}

TEST_F(ResponseTest, AValueCannotBeginAnotherField) {
  RawAnswer answer = sent(Response::text("x").with("X-A", "a\r\nInjected: 1\n").with("X-B", ""));
  EXPECT_EQ(answer.headers["x-a"], "a  Injected: 1");
  EXPECT_TRUE(answer.headers.contains("x-b"));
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
