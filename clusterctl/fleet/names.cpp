#include "fleet/names.h"

#include <algorithm>

#include "base/host_name.h"
#include "base/names.h"
#include "base/strings.h"

namespace clusterctl::fleet {

bool same_name(std::string_view a, std::string_view b) {
  return a == b || is_short_for(a, b) || is_short_for(b, a);
}

std::string name_with_suffix(const std::string& name, std::string suffix) {
  constexpr size_t kMaxName = 63;
  suffix = lower(suffix);
  for (char& c : suffix) {
    if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) c = '-';
  }
  suffix = "-" + suffix.substr(0, 32);
  const size_t dot = is_ip(name) ? std::string::npos : name.find('.');
  const std::string domain = dot == std::string::npos ? "" : name.substr(dot);
  if (suffix.size() + domain.size() >= kMaxName) return "";
  return name.substr(0, std::min(dot, kMaxName - suffix.size() - domain.size())) + suffix + domain;
}

std::string label_with_serial(const std::string& label, std::string_view serial) {
  std::string out = label;
  const std::string tail = lower(trim(serial));
  if (tail.empty()) return out;
  out += '-';
  for (const char c : tail) {
    const bool fits = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-';
    if (fits) {
      out += c;
    } else if (out.back() != '-') {
      out += '-';
    }
  }
  return out;
}

bool names_may_match(const std::string& a, const std::string& b, const std::string& serial) {
  if (a.empty() || b.empty()) return false;
  if (same_name(a, b)) return true;
  const auto made_of = [&serial](const std::string& whole, const std::string& plain) {
    return same_name(whole, name_with_suffix(plain, serial)) ||
           whole == label_with_serial(plain, serial);
  };
  return !serial.empty() && (made_of(a, b) || made_of(b, a));
}

std::string first_label(const std::string& name) {
  return is_ip(name) ? name : name.substr(0, name.find('.'));
}

}  // namespace clusterctl::fleet
