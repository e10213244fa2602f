#include "api/exposition.h"

#include <array>
#include <charconv>
#include <cmath>
#include <format>
#include <iterator>

namespace clusterctl::api {
namespace {

// Writes enough digits to round-trip, and no exponent, because a label such as le="0.0005" is text.
std::string number_text(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  std::array<char, 400> text{};
  return {text.data(),
          std::to_chars(text.begin(), text.end(), value, std::chars_format::fixed).ptr};
}

void append_escaped(std::string& out, std::string_view text, bool quotes) {
  for (const char c : text) {
    if (c == '\\') {
      out += "\\\\";
    } else if (c == '\n') {
      out += "\\n";
    } else if (c == '"' && quotes) {
      out += "\\\"";
    } else {
      out += c;
    }
  }
}

}  // namespace

void Exposition::begin(std::string_view name, std::string_view help, std::string_view type) {
  name_ = name;
  text_ += std::format("# HELP {} ", name);
  append_escaped(text_, help, false);
  text_ += std::format("\n# TYPE {} {}\n", name, type);
}

void Exposition::sample(double value, const Labels& labels, std::string_view suffix) {
  text_ += name_;
  text_ += suffix;
  char before = '{';
  for (const auto& [label, word] : labels) {
    text_ += before;
    text_ += label;
    text_ += "=\"";
    append_escaped(text_, word, true);
    text_ += '"';
    before = ',';
  }
  if (!labels.empty()) text_ += '}';
  text_ += ' ';
  text_ += number_text(value);
  text_ += '\n';
}

void Exposition::sample(const Histogram& histogram, const Labels& labels) {
  Labels with = labels;
  with.emplace_back("le", "");
  for (size_t i = 0; i < Histogram::kBounds.size(); ++i) {
    const std::string end = number_text(Histogram::kBounds[i]);
    with.back().second = end;
    sample(static_cast<double>(histogram.at_most(i)), with, "_bucket");
  }
  with.back().second = "+Inf";
  sample(static_cast<double>(histogram.count()), with, "_bucket");
  sample(histogram.sum(), labels, "_sum");
  sample(static_cast<double>(histogram.count()), labels, "_count");
}

}  // namespace clusterctl::api
