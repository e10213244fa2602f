// The input is a YAML file in any encoding. It is also read as a catalog and as a table of hints.
#include "base/yaml.h"

#include "ansible/hints.h"
#include "base/key_lines.h"
#include "base/strings.h"
#include "base/text_file.h"
#include "base/value_marks.h"
#include "base/yaml_document.h"
#include "base/yaml_mistakes.h"
#include "catalog/catalog.h"
#include "harness.h"
#include "inventory/inventory.h"

namespace clusterctl::fuzz {
namespace {

constexpr std::string_view kFile = "input.yml";

void look_for_mistakes(std::string_view input) {
  const auto text = decode_settings(input, kFile);
  if (!accepted(text)) return;
  require(valid_utf8(*text) && text->find('\r') == text->npos, "a text is UTF-8 with line feeds");
  const YamlMistakes found = find_yaml_mistakes(*text, kFile);
  require_line(found.note);
  for (const auto& problem : {found.syntax, found.content}) {
    if (problem) require_line(problem->message + problem->hint);
  }
}

void read_like_ansible(std::string_view input) {
  const auto document = parse_ansible_yaml(input, kFile);
  if (!accepted(document)) return;
  for (const std::string& note : document->notes) require_line(note);
  for (const YamlKey& key : document->keys)
    require(document->value.contains(key.name), "each key has a value", key.name);
}

void check_export(const Json& value) {
  if (holds_mark(value, kUnsafeMark)) return;  // It is written as a tag.
  const std::string text = inventory::to_yaml(value);
  for (const auto& again : {parse_yaml(text, kFile), parse_yaml_1_1(text, kFile)}) {
    if (!again && again.error().code == Code::kTooLarge) continue;  // Aliases were expanded.
    require(again && *again == value, "YAML 1.1 and 1.2 read an export alike", text);
  }
}

// A message about a setting is given the line of that setting.
void find_setting(std::string_view input, const std::string& key) {
  const fs::path file = empty_folder() / kFile;
  write_file(file, input);
  const SettingPlace place = find_named_setting(file, key + "[0].b is wrong", false);
  require(place.name.empty() || place.line > 0, "a setting has a line", place.name);
}

}  // namespace

void fuzz_one(std::string_view input) {
  look_for_mistakes(input);
  read_like_ansible(input);
  const auto value = parse_yaml(input, kFile);
  if (!accepted(value)) return;
  const auto as_json = parse_json(dump_json(*value), "the value");
  require(as_json && *as_json == *value, "JSON can hold the value", dump_json(*value));
  check_export(*value);
  if (const auto keys = yaml_key_order(input, {}); !keys.empty()) find_setting(input, keys[0]);
  if (value->contains("services")) accepted(catalog::Catalog::parse_text(input, kFile));
  if (value->contains("causes")) accepted(ansible::Hints::parse(input, kFile));
}

}  // namespace clusterctl::fuzz
