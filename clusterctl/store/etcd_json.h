// Builders and readers for the JSON of etcd's gateway. Pure; any thread.
//
// The gateway ignores members that it does not know, so a misspelt comparison would guard nothing.
// Build every transaction from these functions. In answers it leaves out what is false, 0 or empty,
// and writes 64-bit numbers as strings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "store/etcd_client.h"

namespace clusterctl::store::etcd {

inline constexpr std::string_view kTransactionPath = "/v3/kv/txn";

// Returns base64 with the padding that etcd requires.
std::string encode(std::string_view bytes);

// These comparisons take 0 for a key that does not exist.
Json created_at(std::string_view key, int64_t revision);
Json modified_at(std::string_view key, int64_t revision);

Json put_request(std::string_view key, std::string_view value, int64_t lease = 0);
Json delete_request(std::string_view key);
Json get_request(std::string_view key);
Json transaction(std::vector<Json> comparisons, std::vector<Json> success,
                 std::vector<Json> failure = {});

// These give null, 0, "" or false for a field that is missing or has another type.
const Json& field(const Json& object, std::string_view name);
int64_t number(const Json& object, std::string_view name);
uint64_t member_id(const Json& object, std::string_view name);
std::string text(const Json& object, std::string_view name);
bool flag(const Json& object, std::string_view name);

int64_t revision_of(const Json& answer);
std::vector<EtcdValue> values_of(const Json& range_answer);
// Returns what a get_request() of a transaction has found for `key`.
std::optional<EtcdValue> value_in(const Json& transaction_answer, std::string_view key);
std::vector<EtcdMember> members_of(const Json& answer);

}  // namespace clusterctl::store::etcd
