#include "cli/secret_arguments.h"

#include <algorithm>
#include <string_view>

#include "base/value_marks.h"

namespace clusterctl::cli {
namespace {

constexpr std::string_view kJoinToken = "CCTJ-", kTokenOption = "--token",
                           kPasswordOption = "--password";

bool takes_secret(std::string_view option) {
  return option == kTokenOption || option == kPasswordOption;
}

// A file reference is not itself a secret.
bool names_a_file(std::string_view value) {
  return value.starts_with('@') || value == "-";
}

// Tries each word, since an object or a list of assignments has several names.
bool has_secret_name(std::string_view text) {
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find_first_of("\"':=, {}"));
    if (name_suggests_secret(word)) return true;
    text.remove_prefix(std::min(text.size(), word.size() + 1));
  }
  return false;
}

// Returns the offset at which the secret starts, or npos.
size_t secret_part(std::string_view word, bool value_of_token) {
  if (value_of_token) return names_a_file(word) ? std::string_view::npos : 0;
  if (const size_t token = word.find(kJoinToken); token != std::string_view::npos) return token;
  const size_t equals = word.find('=');
  if (takes_secret(word.substr(0, equals)) && equals != std::string_view::npos)
    return names_a_file(word.substr(equals + 1)) ? std::string_view::npos : equals + 1;
  if (const std::string password = password_in_url(word); !password.empty())
    return std::min(equals + 1, word.find(password));
  // A JSON object of variables, also as "-e{…}" and "--extra-vars={…}".
  if (const size_t object = word.find('{'); object != std::string_view::npos)
    return has_secret_name(word.substr(object)) ? object : std::string_view::npos;
  // name=value, also as "--var=name=value", "-ename=value" and -e "other=1 name=value".
  const size_t name = word.starts_with("--") && equals != std::string_view::npos ? equals + 1 : 0;
  if (word.substr(name, 1) == "-" && !word.starts_with("-e")) return std::string_view::npos;
  for (size_t at = word.find('=', name); at < word.size(); at = word.find('=', at + 1)) {
    if (has_secret_name(word.substr(name, at - name))) return at + 1;
  }
  return std::string_view::npos;
}

}  // namespace

void hide_secret_arguments(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word(argv[i]);
    const bool value_of_token = takes_secret(argv[i - 1]);
    for (size_t at = secret_part(word, value_of_token); at < word.size(); ++at) argv[i][at] = '*';
  }
}

}  // namespace clusterctl::cli
