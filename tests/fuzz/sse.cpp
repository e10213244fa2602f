// The input is a stream of server-sent events. It is also sent as the data of one event.
#include "base/json.h"
#include "base/strings.h"
#include "client/sse_reader.h"
#include "harness.h"
#include "http/message.h"

namespace clusterctl::fuzz {
namespace {

using Fields = std::array<std::string, 3>;  // id, event and data

std::vector<Fields> receive(const std::vector<std::string_view>& pieces) {
  std::vector<Fields> out;
  const client::OnMessage keep = [&out](const client::SseMessage& message) {
    out.push_back({message.id, message.event, message.data});
    return true;
  };
  client::SseParser parser;
  for (const std::string_view piece : pieces)
    require(parser.feed(piece, keep), "a short stream is within the limits");
  return out;
}

std::string with_line_feeds(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i, 2) != "\r\n") out += text[i] == '\r' ? '\n' : text[i];
  }
  return out;
}

}  // namespace

void fuzz_one(std::string_view input) {
  const std::vector<Fields> whole = receive({input});
  require(whole == receive(pieces_of(input, 7)), "the pieces do not matter");
  require(whole == receive({with_line_feeds(input)}), "the line ends do not matter");
  const std::string_view name = input.substr(0, 12);
  const std::vector<Fields> sent = receive({http::sse_event(name, name, input)});
  require(sent.size() == 1, "no text can forge a second event");
  require(sent[0][0] == one_line(name) && sent[0][2] == escape_controls(with_line_feeds(input)),
          "an event is read as it is sent");
}

}  // namespace clusterctl::fuzz
