// A filter that replaces secrets in a byte stream with ***, even across reads. One thread.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

namespace clusterctl::run {

class Redactor {
 public:
  // Values shorter than this stay: replacing "a" or "80" everywhere would destroy the text and
  // protect nothing.
  static constexpr size_t kMinLength = 4;

  explicit Redactor(const std::vector<std::string>& values);
  Redactor(const Redactor&) = delete;
  Redactor& operator=(const Redactor&) = delete;

  bool empty() const { return patterns_.empty(); }
  // Returns the redacted bytes that can be written now. A possible start of a secret is held back
  // until more input arrives.
  std::string feed(std::string_view bytes);
  // Returns the bytes held back. Call it at the end of the stream.
  std::string finish();

  // Redacts a complete text.
  std::string replace(std::string_view text) const;
  // Redacts one line of events.jsonl. Only free-text fields change, never names, so that the event
  // can still be parsed. A line that is not JSON is redacted as text.
  std::string replace_in_event(std::string_view line) const;

 private:
  std::string scan(std::string_view text, bool at_end, size_t& used) const;
  void replace_strings(Json& value) const;

  std::vector<std::string> patterns_;                          // longest first
  std::array<std::vector<const std::string*>, 256> by_first_;  // patterns_ by first byte
  std::string held_;
};

}  // namespace clusterctl::run
