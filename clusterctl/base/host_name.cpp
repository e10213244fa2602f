#include "base/host_name.h"

#include <format>

#include "base/names.h"
#include "base/strings.h"

namespace clusterctl {

std::string normal_host_name(std::string_view text) {
  std::string out = lower(text);
  if (out.size() > 1 && out.back() == '.') out.pop_back();
  return out;
}

bool is_short_for(std::string_view name, std::string_view full) {
  return !name.empty() && !name.contains('.') && full.size() > name.size() &&
         full.starts_with(name) && full[name.size()] == '.' && !is_ip(full);
}

Status check_explicitly_named(std::string_view text, std::string_view name, std::string_view id) {
  constexpr size_t kEnoughOfId = 8;
  const std::string given = normal_host_name(trim(text));
  if (given == name || given == id || is_short_for(given, name)) return {};
  if (given.size() >= kEnoughOfId || !id.starts_with(given)) return {};
  return fail(
      Code::kNotFound, "no_such_node",
      std::format("there is no node \"{}\"; it is only a prefix of the id of {}",
                  truncate_utf8(one_line(text), 80), name),
      std::format("if you mean that node, give its name or at least {} characters of its id",
                  kEnoughOfId));
}

}  // namespace clusterctl
