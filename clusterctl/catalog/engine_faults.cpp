#include "catalog/engine_faults.h"

#include <algorithm>
#include <format>
#include <limits>

#include "base/versions.h"
#include "catalog/read_service.h"
#include "fleet/input_checks.h"

namespace clusterctl::catalog {
namespace {

bool is_version_range(const Json& range) {
  const auto numbers = [&](size_t at) {
    return version_numbers(range[at].is_string() ? range[at].get<std::string>() : "");
  };
  return range.is_array() && range.size() == 2 && numbers(0).size() == 3 && !numbers(1).empty() &&
         !is_older(range[1].get<std::string>(), range[0].get<std::string>());
}

Result<EngineFault> read_engine_fault(const std::string& code, const Json& row) {
  static const std::vector<std::string> kKeys{"versions", "mended",     "effect",
                                              "source",   "only_mixed", "loses_data_from"};
  if (!row.is_object()) return bad("it must be a mapping");
  if (auto known = check_keys(row, kKeys, "a fault"); !known) return fail(known.error());
  const auto mended = get_string(row, "mended");
  if (!mended) return fail(mended.error());
  const auto mixed = get_bool(row, "only_mixed");
  if (!mixed) return fail(mixed.error());
  const auto bytes = get_int(row, "loses_data_from");
  if (!bytes) return fail(bytes.error());
  EngineFault out{.code = code,
                  .effect = get_string(row, "effect").value_or(""),
                  .source = get_string(row, "source").value_or(""),
                  .versions = {},
                  .mended = *mended,
                  .only_mixed = *mixed,
                  .loses_data_from = *bytes};
  if (out.effect.empty() || out.source.empty()) return bad("it needs `effect` and `source`");
  if (out.loses_data_from > 0 && out.mended.empty()) return bad("`loses_data_from` needs `mended`");
  const Json ranges = row.value("versions", Json());
  if (!ranges.is_array() || ranges.empty() || !std::ranges::all_of(ranges, is_version_range))
    return bad(R"(`versions` must list ranges such as ["29.1.0", "29.4"])");
  for (const Json& range : ranges)
    out.versions.emplace_back(range[0].get<std::string>(), range[1].get<std::string>());
  return out;
}

std::vector<int> filled_version(std::string_view version, int filler) {
  std::vector<int> numbers = version_numbers(version);
  numbers.resize(3, filler);
  return numbers;
}

}  // namespace

bool EngineFault::affects(std::string_view version) const {
  constexpr int kNewest = std::numeric_limits<int>::max();
  return std::ranges::any_of(versions, [&](const auto& range) {
    return filled_version(range.first, 0) <= filled_version(version, 0) &&
           filled_version(version, kNewest) <= filled_version(range.second, kNewest);
  });
}

std::string EngineFault::describe(std::string_view version) const {
  return std::format("Docker {} {} ({})", plain_version(version), effect, source);
}

Result<std::vector<EngineFault>> read_engine_faults(const Json& table) {
  std::vector<EngineFault> out;
  for (const auto& [code, row] : table.items()) {
    auto fault = read_engine_fault(code, row);
    if (!fault) return bad(fleet::shown(code) + ": " + fault.error().message, fault.error().hint);
    out.push_back(std::move(*fault));
  }
  // No advice may lead from a small fault to a version that loses data.
  for (EngineFault& fault : out) {
    for (const EngineFault& worse : out) {
      if (worse.loses_data_from > 0 && worse.affects(fault.mended)) fault.mended = worse.mended;
    }
  }
  return out;
}

std::string recommended_engine(const std::vector<EngineFault>& faults,
                               const std::vector<std::string>& offered) {
  for (const std::string& version : offered) {
    const auto loses_data = [&](const EngineFault& fault) {
      return fault.loses_data_from > 0 && fault.affects(version);
    };
    if (std::ranges::none_of(faults, loses_data)) return version;
  }
  return offered.empty() ? "" : offered[0];
}

}  // namespace clusterctl::catalog
