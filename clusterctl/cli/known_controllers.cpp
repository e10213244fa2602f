#include "cli/known_controllers.h"

#include <tuple>

#include "base/json.h"
#include "base/strings.h"
#include "cli/context_file.h"

namespace clusterctl::cli {
namespace {

constexpr size_t kMaxKnownBytes = 1 << 20;

Json read_known_controllers(const fs::path& file) {
  if (!check_private(file)) return Json::object();
  const auto text = read_file(file, kMaxKnownBytes);
  return parse_json_object(text.value_or(""), file.string()).value_or(Json::object());
}

std::string connection_key(const client::Settings& settings) {
  std::vector<std::string> words;
  for (const client::Endpoint& one : settings.endpoints) words.push_back(one.name);
  words.push_back(settings.ca_pin.empty() ? settings.ca_file.string() : settings.ca_pin);
  return trim(join(words, " "));
}

}  // namespace

void use_known_controllers(const fs::path& contexts_path, client::Settings& settings) {
  if (contexts_path.empty()) return;
  const fs::path file = contexts_path.parent_path() / "controllers.json";
  const std::string key = connection_key(settings);
  settings.controllers =
      get_strings(read_known_controllers(file), key).value_or(std::vector<std::string>());
  settings.on_controllers = [file, key](const std::vector<std::string>& urls) {
    Json all = read_known_controllers(file);
    all[key] = urls;
    if (urls.empty()) all.erase(key);
    if (make_dirs(file.parent_path(), 0700))
      std::ignore = write_file_atomic(file, dump_json(all, 2) + "\n", 0600);
  };
}

}  // namespace clusterctl::cli
