// Takes the secrets out of what a bug report holds.
// It hides what it does not know to be harmless, and then removes those values, and all that looks
// like a secret, from every text. It does no I/O. Single-threaded.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/json.h"

namespace clusterctl::cli {

// Pass all documents through the hide functions first, so that text() knows every value.
class SecretFilter {
 public:
  // `variables` is the table of /v1/variables, or null. Without it, every variable is hidden.
  explicit SecretFilter(Json variables) : variables_(std::move(variables)) {}

  // Hides the values of variables and of members with the name of a secret in a daemon's answer.
  void hide_in_answer(Json& value);
  // Leaves only numbers, paths and single words of the daemon's configuration, and a URL's host.
  void hide_in_configuration(Json& value, const std::string& key = "");

  // Returns true if a log may show a value that this variable no longer has. The daemon filters
  // those that a role declares secret. `shown` is the present value after hide_in_answer().
  bool may_miss_former_value(const std::string& name, const Json& shown) const;

  std::string text(std::string_view text) const;
  // Applies text() to every string.
  void clean(Json& value) const;

 private:
  void hide(Json& value);
  void hide_variables(Json& vars);
  void remember(const Json& value);
  void remember_text(std::string_view text);
  std::string without_known_values(std::string_view text) const;

  Json variables_;
  std::set<std::string, std::less<>> names_;  // of the hidden variables that no role declares
  std::unordered_map<std::string, std::set<std::string, std::greater<>>> by_beginning_;
};

}  // namespace clusterctl::cli
