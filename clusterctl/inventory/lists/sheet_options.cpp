#include "inventory/lists/sheet_options.h"

#include <algorithm>
#include <cctype>
#include <format>

#include "base/names.h"
#include "base/strings.h"
#include "inventory/lists/listed_machines.h"

namespace clusterctl::inventory {
namespace {

Result<SheetOptions::Column> read_column_option(const std::string& given) {
  const size_t equals = given.rfind('=');
  SheetOptions::Column out{trim(given.substr(0, equals)), "", ""};
  const std::string meaning = equals == std::string::npos ? "" : trim(given.substr(equals + 1));
  const bool has_key = lower(meaning).starts_with("label:");
  out.meaning = has_key ? "label" : lower(meaning);
  if (has_key) out.label = meaning.substr(meaning.find(':') + 1);
  if (out.title.empty() || !contains(kColumnMeanings, out.meaning)) {
    return fail(Code::kInvalid, "usage",
                std::format("--column {} is not TITLE=MEANING", quoted_value(given)),
                std::format("the meanings are {} and label:KEY", join(kColumnMeanings, ", ")));
  }
  if (!has_key || is_label_key(out.label)) return out;
  return fail(Code::kInvalid, "usage",
              std::format("--column: {} is not a label key", quoted_value(out.label)),
              "use letters from a to z, digits, dots, dashes and underscores");
}

// An empty value is refused, because a script's unset variable must not choose rows.
Result<SheetOptions::Condition> read_where_option(const std::string& given) {
  const size_t equals = given.find('=');
  SheetOptions::Condition out;
  if (equals != std::string::npos && equals > 0) {
    out.negated = given[equals - 1] == '!';
    out.title = trim(given.substr(0, equals - (out.negated ? 1 : 0)));
    for (const std::string& value : split(given.substr(equals + 1), ','))
      out.values.push_back(lower(trim(value)));
  }
  if (!out.title.empty() && !contains(out.values, "")) return out;
  return fail(Code::kInvalid, "usage",
              std::format("--where {} needs a title and a value", quoted_value(given)),
              "write it like Role=Server, Rack=R1,R2 or Status!=Offline");
}

std::string without_punctuation(std::string_view title) {
  std::string out = lower(title);
  std::erase_if(out, [](unsigned char c) { return c < 0x80 && std::isalnum(c) == 0; });
  return out.empty() ? std::string(title) : out;
}

}  // namespace

Result<SheetOptions> read_sheet_options(const std::vector<std::string>& columns,
                                        const std::vector<std::string>& conditions) {
  SheetOptions out;
  for (const std::string& given : columns) {
    auto column = read_column_option(given);
    if (!column) return fail(column.error());
    out.columns.push_back(std::move(*column));
  }
  for (const std::string& given : conditions) {
    auto added = read_where_option(given);
    if (!added) return fail(added.error());
    // Rack=R1 and Rack=R2 can only mean either of them.
    const auto same = std::ranges::find_if(out.conditions, [&](const SheetOptions::Condition& c) {
      return c.negated == added->negated && is_same_title(c.title, added->title);
    });
    if (same == out.conditions.end()) {
      out.conditions.push_back(std::move(*added));
    } else {
      same->values.insert(same->values.end(), added->values.begin(), added->values.end());
    }
  }
  return out;
}

bool is_same_title(std::string_view a, std::string_view b) {
  return without_punctuation(a) == without_punctuation(b);
}

std::string typed_option(std::string_view name, std::string_view value) {
  constexpr size_t kLongest = 120;
  const std::string text = one_line(truncate_utf8(value, kLongest));
  const bool plain = std::ranges::all_of(text, [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("=,.:_-/").contains(static_cast<char>(c));
  });
  if (plain) return std::format("{} {}", name, text);
  return std::format("{} '{}'", name, join(split(text, '\''), "'\\''"));
}

}  // namespace clusterctl::inventory
