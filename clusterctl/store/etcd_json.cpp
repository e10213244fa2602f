#include "store/etcd_json.h"

#include <charconv>

#include "base/base64.h"

namespace clusterctl::store::etcd {
namespace {

std::string_view view_of(const Json& value) {
  return value.is_string() ? std::string_view(value.get_ref<const std::string&>()) : "";
}

template <typename Number>
Number number_of(const Json& value) {
  if (value.is_number_integer()) return value.get<Number>();
  const std::string_view digits = view_of(value);
  Number out = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), out);
  return out;
}

std::string decoded(const Json& object, std::string_view name) {
  return base64_decode(view_of(field(object, name))).value_or("");
}

std::vector<std::string> texts(const Json& object, std::string_view name) {
  std::vector<std::string> out;
  for (const Json& one : field(object, name)) out.emplace_back(view_of(one));
  return out;
}

}  // namespace

std::string encode(std::string_view bytes) {
  std::string out = base64_encode(bytes);
  out.append((4 - out.size() % 4) % 4, '=');
  return out;
}

Json created_at(std::string_view key, int64_t revision) {
  return {
      {"key", encode(key)}, {"target", "CREATE"}, {"create_revision", std::to_string(revision)}};
}

Json modified_at(std::string_view key, int64_t revision) {
  return {{"key", encode(key)}, {"target", "MOD"}, {"mod_revision", std::to_string(revision)}};
}

Json put_request(std::string_view key, std::string_view value, int64_t lease) {
  Json out;
  Json& put = out["request_put"];
  put["key"] = encode(key);
  put["value"] = encode(value);
  if (lease != 0) put["lease"] = std::to_string(lease);
  return out;
}

Json delete_request(std::string_view key) {
  return {{"request_delete_range", {{"key", encode(key)}}}};
}

Json get_request(std::string_view key) {
  return {{"request_range", {{"key", encode(key)}}}};
}

Json transaction(std::vector<Json> comparisons, std::vector<Json> success,
                 std::vector<Json> failure) {
  Json out;
  out["compare"] = std::move(comparisons);
  out["success"] = std::move(success);
  out["failure"] = std::move(failure);
  return out;
}

const Json& field(const Json& object, std::string_view name) {
  static const Json kMissing;
  const auto found = object.find(name);
  return found == object.end() ? kMissing : *found;
}

int64_t number(const Json& object, std::string_view name) {
  return number_of<int64_t>(field(object, name));
}

uint64_t member_id(const Json& object, std::string_view name) {
  return number_of<uint64_t>(field(object, name));
}

std::string text(const Json& object, std::string_view name) {
  return std::string(view_of(field(object, name)));
}

bool flag(const Json& object, std::string_view name) {
  return field(object, name) == true;
}

int64_t revision_of(const Json& answer) {
  return number(field(answer, "header"), "revision");
}

std::vector<EtcdValue> values_of(const Json& range_answer) {
  std::vector<EtcdValue> out;
  for (const Json& one : field(range_answer, "kvs")) {
    out.push_back({decoded(one, "key"), decoded(one, "value"), number(one, "create_revision"),
                   number(one, "mod_revision"), number(one, "lease")});
  }
  return out;
}

std::optional<EtcdValue> value_in(const Json& transaction_answer, std::string_view key) {
  for (const Json& response : field(transaction_answer, "responses")) {
    for (EtcdValue& value : values_of(field(response, "response_range"))) {
      if (value.key == key) return std::move(value);
    }
  }
  return std::nullopt;
}

std::vector<EtcdMember> members_of(const Json& answer) {
  std::vector<EtcdMember> out;
  for (const Json& one : field(answer, "members")) {
    out.push_back({member_id(one, "ID"), text(one, "name"), texts(one, "peerURLs"),
                   texts(one, "clientURLs"), flag(one, "isLearner")});
  }
  return out;
}

}  // namespace clusterctl::store::etcd
