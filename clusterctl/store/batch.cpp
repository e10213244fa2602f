#include "store/batch.h"

#include <format>
#include <set>

#include "base/strings.h"
#include "store/sealed_value.h"

namespace clusterctl::store {

Status check_batch(const std::vector<Operation>& batch) {
  const auto too_large = [](std::string message) {
    return fail(Code::kTooLarge, "batch", std::move(message), "split it into several commits");
  };
  if (batch.size() > kMaxOperations) {
    return too_large(std::format("a batch of {} operations, at most {} are allowed", batch.size(),
                                 kMaxOperations));
  }
  size_t bytes = 0;
  std::set<std::string_view> keys;
  for (const Operation& operation : batch) {
    const size_t value_bytes = operation.value ? clear_size(*operation.value) : 0;
    bytes += operation.key.size() + value_bytes;
    if (operation.key.empty()) return fail(Code::kInvalid, "batch", "a batch with an empty key");
    if (!keys.insert(operation.key).second) {
      return fail(Code::kInvalid, "batch",
                  std::format("a batch changes the key {} twice", one_line(operation.key)));
    }
    if (value_bytes > kMaxValueBytes) {
      return too_large(std::format("the value of {} has {} bytes, at most {} are allowed",
                                   one_line(operation.key), value_bytes, kMaxValueBytes));
    }
  }
  if (bytes > kMaxBatchBytes) {
    return too_large(
        std::format("a batch of {} bytes, at most {} are allowed", bytes, kMaxBatchBytes));
  }
  return {};
}

std::vector<std::vector<Operation>> cut_into_batches(std::vector<Operation> operations) {
  std::vector<std::vector<Operation>> out;
  size_t bytes = 0;
  for (Operation& operation : operations) {
    const size_t size = operation.key.size() + (operation.value ? clear_size(*operation.value) : 0);
    if (out.empty() || out.back().size() == kMaxOperations || bytes + size > kMaxBatchBytes) {
      out.emplace_back();
      bytes = 0;
    }
    bytes += size;
    out.back().push_back(std::move(operation));
  }
  return out;
}

std::unexpected<Error> stale(const Operation& operation, uint64_t found) {
  return fail(Code::kStale, "revision",
              std::format("{} is at revision {}, not {}", one_line(operation.key), found,
                          operation.expected.value_or(0)));
}

std::string after_prefix(std::string_view prefix) {
  std::string out(prefix);
  while (!out.empty() && static_cast<unsigned char>(out.back()) == 0xff) out.pop_back();
  if (!out.empty()) ++out.back();
  return out;
}

}  // namespace clusterctl::store
