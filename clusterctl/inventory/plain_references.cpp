#include "inventory/plain_references.h"

#include <algorithm>

#include "base/names.h"
#include "base/strings.h"
#include "base/value_marks.h"
#include "inventory/template_names.h"

namespace clusterctl::inventory {
namespace {

constexpr int kMaxReferenceDepth = 32;
constexpr size_t kMaxResolvedBytes = 1 << 20, kMaxAllResolvedBytes = 64 << 20;
constexpr size_t kBytesOfReference = 16;  // Even references to empty texts come to an end.

// These words look like names of variables, but Jinja or Ansible give them their values.
bool has_builtin_value(const std::string& name) {
  return contains({"true", "false", "none", "True", "False", "None", "groups", "hostvars"}, name);
}

}  // namespace

Json magic_variables(const HostValues& host) {
  std::vector<std::string> groups = host.groups;
  std::ranges::sort(groups);
  const std::string& name = host.name;
  return {{"inventory_hostname", name},
          {"inventory_hostname_short", is_ip(name) ? name : name.substr(0, name.find('.'))},
          {"ansible_host", name},
          {"group_names", groups}};
}

Resolution PlainReferences::resolve(const HostValues* host, const std::string& name) {
  using enum Resolution::State;
  host_ = host;
  why_.clear();
  bytes_ = 0;
  Json value;
  const bool resolved = variable(name, 0, value);
  all_bytes_ += bytes_;
  if (resolved) return {kResolved, std::move(value)};
  return {why_.empty() ? kForAnsible : kFailed, {}, why_};
}

bool PlainReferences::give_up(std::string why) {
  why_ = std::move(why);
  return false;
}

bool PlainReferences::variable(const std::string& name, int depth, Json& out) {
  if (depth > kMaxReferenceDepth) return give_up("its references go in a circle");
  if (const Json* found = values_.find(host_, name)) {
    if (marked_value(*found, "secret")) return give_up(name + " is known only to the daemon");
    out = *found;
  } else {
    out = host_ ? magic_variables(*host_).value(name, Json()) : Json();
    if (out.is_null()) return give_up("the inventory does not define " + name);
    mark_unsafe(out);
  }
  bytes_ += kBytesOfReference + dump_json(out).size();
  if (bytes_ > kMaxResolvedBytes || all_bytes_ > kMaxAllResolvedBytes)
    return give_up("the result is too large");
  return expand(out, depth);
}

bool PlainReferences::expand(Json& value, int depth) {
  if (marked_value(value, kUnsafeMark)) {
    remove_marks(value, kUnsafeMark);
    return true;
  }
  if (value.is_structured()) {
    return std::all_of(value.begin(), value.end(),
                       [this, depth](Json& item) { return expand(item, depth); });
  }
  return !holds_template(value) || expand_text(value.get<std::string>(), depth, value);
}

bool PlainReferences::expand_text(const std::string& text, int depth, Json& out) {
  if (text.contains("{%") || text.contains("{#")) return false;
  std::string joined;
  size_t done = 0;
  for (size_t open = text.find("{{"); open != std::string::npos; open = text.find("{{", done)) {
    const size_t close = text.find("}}", open);
    if (close == std::string::npos) return give_up("its braces are never closed");
    const std::string name = trim(text.substr(open + 2, close - open - 2));
    Json value;
    if (!is_identifier(name) || has_builtin_value(name) || !variable(name, depth + 1, value))
      return false;
    if (open == 0 && close + 2 == text.size()) {
      out = std::move(value);
      return true;
    }
    if (!value.is_string() && !value.is_number_integer()) return false;  // Python spells the rest.
    joined += text.substr(done, open - done) + plain_text(value);
    done = close + 2;
  }
  out = joined + text.substr(done);
  return true;
}

}  // namespace clusterctl::inventory
