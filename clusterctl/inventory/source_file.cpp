#include "inventory/source_file.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <format>
#include <fstream>

#include "base/strings.h"
#include "base/text_file.h"
#include "base/value_count.h"
#include "base/value_marks.h"
#include "inventory/findings.h"

namespace clusterctl::inventory {
namespace {

bool is_program(const fs::path& file) {
  if (::access(file.c_str(), X_OK) != 0) return false;
  std::string head(4, ' ');
  std::ifstream(file).read(head.data(), static_cast<std::streamsize>(head.size()));
  return head.starts_with("#!") || head == "\177ELF";
}

bool is_ini_section(std::string_view line) {
  return line.size() > 1 && line[0] == '[' &&
         (std::isalnum(static_cast<unsigned char>(line[1])) != 0 || line[1] == '_');
}

bool is_yaml_line(std::string_view line) {
  if (line.find_first_of("{\"'?%&!") == 0 || line.starts_with("---") || line.starts_with("- "))
    return true;
  const std::string_view name = line.substr(0, line.find_first_of("=#"));
  const auto has = [name](std::string_view part) { return name.contains(part); };
  return name.ends_with(':') || has(": ") || has(":\t") || has(":\xc2\xa0");
}

// `text` must be a valid JSON object.
std::vector<YamlKey> keys_of_json(std::string_view text) {
  std::vector<std::vector<YamlKey>> open;
  std::string_view last_string;
  int line = 1;
  for (size_t i = 0;; ++i) {
    const char c = text[i];
    if (c == '\n') ++line;
    if (c == '{' || c == '[') open.emplace_back();
    if (c == '"') {
      const size_t begin = i++;
      while (text[i] != '"') i += text[i] == '\\' ? 2 : 1;
      last_string = text.substr(begin, i + 1 - begin);
    }
    if (c == ':') open.back().push_back({Json::parse(last_string).get<std::string>(), line});
    if (c != '}' && c != ']') continue;
    std::vector<YamlKey> closed = std::move(open.back());
    open.pop_back();
    if (open.empty()) return closed;
    if (!open.back().empty()) open.back().back().keys = std::move(closed);
  }
}

std::unexpected<Error> encrypted_file(const std::string& shown) {
  return fail(Code::kInvalid, "unsupported_yaml", shown + " is encrypted with ansible-vault");
}

}  // namespace

// Ansible reads a file as INI whatever its name is. A file with a mistake still shows its form by
// the first line that is a section or a key.
FileForm form_of_text(const std::string& text) {
  if (text.starts_with("$ANSIBLE_VAULT")) return FileForm::kEncrypted;
  FileForm form = FileForm::kYaml;
  for (size_t begin = 0, end = 0; begin < text.size(); begin = end + 1) {
    end = std::min(text.find('\n', begin), text.size());
    const std::string line = trim(std::string_view(text).substr(begin, end - begin));
    if (line.empty() || line[0] == '#') continue;
    if (is_ini_section(line)) return FileForm::kIni;
    if (line[0] != ';' && (is_yaml_line(line) || line.starts_with("[["))) return FileForm::kYaml;
    form = FileForm::kIni;
  }
  return form;
}

Result<SourceFile> read_source_file(const fs::path& file) {
  std::error_code ec;
  if (!fs::is_regular_file(file, ec))
    return fail(Code::kInvalid, "no_file", shown_path(file) + " is not a readable file");
  if (is_program(file)) return SourceFile{"", FileForm::kScript};
  const auto bytes = read_file(file, kMaxAnsibleYamlBytes);
  if (!bytes) {
    Error error = bytes.error();
    if (error.code == Code::kTooLarge) error.hint = "split it into several files in one folder";
    return fail(std::move(error));
  }
  auto text = decode_settings(*bytes, file.string());
  if (!text) return fail(text.error());
  if (auto ok = check_file_item_count(*text, shown_path(file)); !ok) return fail(ok.error());
  const FileForm form = form_of_text(*text);
  const bool recoded = bytes->starts_with("\xef\xbb\xbf") || bytes->find('\0') < bytes->size() ||
                       !valid_utf8(*bytes);
  return SourceFile{std::move(*text), form, recoded};
}

Result<YamlDocument> parse_document(const std::string& text, const std::string& shown) {
  const size_t begin = text.find_first_not_of(" \t\n");
  if (begin != std::string::npos && text[begin] == '{') {
    if (auto json = parse_json(text, shown)) {
      if (holds_mark(*json, kVaultMark)) return encrypted_file("a value in " + shown);
      return YamlDocument{std::move(*json), keys_of_json(text)};
    }
  }
  return parse_ansible_yaml(text, shown);
}

Result<YamlDocument> read_variable_file(const fs::path& file) {
  const std::string shown = shown_path(file);
  const auto source = read_source_file(file);
  if (!source) return fail(source.error());
  if (source->form == FileForm::kEncrypted) return encrypted_file(shown);
  if (source->form == FileForm::kScript)
    return fail(Code::kInvalid, "wrong_type", shown + " must hold variables, not a program");
  auto document = parse_document(source->text, shown);
  if (document && document->value.is_null()) document->value = Json::object();
  if (!document || document->value.is_object()) return document;
  return fail(Code::kInvalid, "wrong_type",
              std::format("{} must hold variables, not {}", shown,
                          document->value.is_array() ? "a list" : "a single value"),
              "write each of them as name: value");
}

}  // namespace clusterctl::inventory
