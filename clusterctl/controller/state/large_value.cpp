#include "controller/state/large_value.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <format>

#include "base/digest.h"
#include "base/json_fields.h"

namespace clusterctl::controller {
namespace {

constexpr size_t kMinPart = 16 << 10, kMaxPart = kMaxWholeBytes;
// The average distance between two possible cuts.
constexpr uint64_t kOneIn = 32 << 10;

// Returns a pseudo-random number for each byte value (splitmix64).
constexpr std::array<uint64_t, 256> make_gear() {
  std::array<uint64_t, 256> out{};
  uint64_t state = 1;
  for (uint64_t& value : out) {
    uint64_t z = (state += 0x9e3779b97f4a7c15);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
    z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
    value = z ^ (z >> 31);
  }
  return out;
}
constexpr auto kGear = make_gear();

bool begins_character(std::string_view text, size_t at) {
  return at >= text.size() || (static_cast<unsigned char>(text[at]) & 0xc0) != 0x80;
}

// Returns the length of the first part. The 64 bytes before a position decide whether to cut there.
size_t first_part(std::string_view text) {
  if (text.size() <= kMinPart) return text.size();
  uint64_t hash = 0;
  const size_t end = std::min(text.size(), kMaxPart);
  for (size_t i = kMinPart - 64; i < end; ++i) {
    hash = (hash << 1) + kGear[static_cast<unsigned char>(text[i])];
    // The upper bits depend on all 64 bytes.
    if (i >= kMinPart && (hash >> 32) % kOneIn == 0 && begins_character(text, i + 1)) return i + 1;
  }
  size_t length = end;
  while (!begins_character(text, length)) --length;
  return length;
}

}  // namespace

std::string parts_prefix(std::string_view key) {
  return std::format("{}{}/", kPartPrefix, key);
}

Parts cut_value(std::string_view text) {
  Parts out;
  Json names = Json::array();
  while (!text.empty()) {
    const std::string_view part = text.substr(0, first_part(text));
    text.remove_prefix(part.size());
    const std::string name = sha256_hex(part).substr(0, 32);
    names.push_back(name);
    out.parts.try_emplace(name, dump_json({{"v", 1}, {"text", part}}));
  }
  out.head = dump_json({{"v", 1}, {"parts", std::move(names)}});
  return out;
}

Result<std::string> join_value(std::string_view key, std::string_view head,
                               const std::map<std::string, std::string>& parts) {
  std::vector<std::string> names;
  Status read = parse_record(head, [&](JsonFields& f) { f.required("parts", names); });
  if (!read) return damaged_record(key, read.error());
  std::string out, text;
  for (const std::string& name : names) {
    const auto part = parts.find(name);
    if (part == parts.end()) return damaged_record(key, "one of its parts is missing");
    read = parse_record(part->second, [&](JsonFields& f) { f.required("text", text); });
    if (!read) return damaged_record(parts_prefix(key) + name, read.error());
    out += text;
  }
  return out;
}

}  // namespace clusterctl::controller
