#include "store/copy.h"

#include <format>
#include <map>

#include "base/strings.h"
#include "store/batch.h"

namespace clusterctl::store {
namespace {

// Returns the operations that turn the store's records into `wanted`.
Result<std::vector<Operation>> differences(Store& store, const std::vector<Record>& wanted) {
  const auto present = store.load("");
  if (!present) return fail(present.error());
  std::map<std::string_view, const std::string*> missing;
  for (const Record& record : wanted) missing[record.key] = &record.value;
  std::vector<Operation> out;
  for (const Record& record : *present) {
    const auto found = missing.find(record.key);
    if (found == missing.end()) {
      out.push_back({record.key, std::nullopt, std::nullopt});
    } else if (*found->second == record.value) {
      missing.erase(found);
    }
  }
  for (const auto& [key, value] : missing) out.push_back({std::string(key), *value, std::nullopt});
  return out;
}

}  // namespace

Status replace_records(Store& to, const std::vector<Record>& records) {
  auto changes = differences(to, records);
  if (!changes) return fail(changes.error());
  for (const auto& batch : cut_into_batches(std::move(*changes))) {
    if (auto done = to.commit(batch); !done) return fail(done.error());
  }
  const auto left = differences(to, records);
  if (!left) return fail(left.error());
  if (left->empty()) return {};
  return fail(Code::kInternal, "copy_differs",
              std::format("the copy of the store differs in {} of its records, such as {}",
                          left->size(), one_line(left->front().key)));
}

}  // namespace clusterctl::store
