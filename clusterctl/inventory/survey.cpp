#include "inventory/survey.h"

#include <algorithm>
#include <format>

#include "base/json.h"
#include "base/strings.h"
#include "base/yaml_mistakes.h"
#include "inventory/host_ranges.h"

namespace clusterctl::inventory {
namespace {

constexpr int kMaxSurveyDepth = 8;  // ends a loop of symbolic links

// Returns the words of a line that may name hosts: the first in INI, and the keys in YAML.
std::vector<std::string> host_patterns(const std::string& line, FileForm form) {
  std::vector<std::string> words = split(trim(line.substr(0, line.find('#'))), ' ', true);
  if (form == FileForm::kIni) {
    if (words.empty()) return {};
    const std::string first = words[0].substr(0, words[0].find('\t'));
    if (first[0] == ';' || first.contains('=')) return {};
    return {first};
  }
  std::erase_if(words, [](const std::string& word) { return !word.ends_with(':'); });
  constexpr std::string_view kAround = "{'\":";
  for (std::string& word : words) {
    word.erase(word.find_last_not_of(kAround) + 1);
    word.erase(0, word.find_first_not_of(kAround));
  }
  return words;
}

std::optional<Fault> range_mistake(const SurveyedFile& file) {
  const std::vector<std::string> lines = split(file.source.text, '\n');
  for (size_t i = 0; i < lines.size(); ++i) {
    if (!lines[i].contains('[')) continue;
    for (const std::string& pattern : host_patterns(lines[i], file.source.form)) {
      Status fine = check_ranges(pattern);
      if (fine && has_uneven_range(pattern)) {
        fine = fail(
            Code::kInvalid, "bad_range",
            std::format("host {}: the ends of the range differ in length", shown_name(pattern)),
            "pad both to the same length, as in [001:100]");
      }
      if (fine) continue;
      const Error& e = fine.error();
      return Fault{e.reason, std::format("{}:{}: {}", shown_path(file.path), i + 1, e.message),
                   e.hint};
    }
  }
  return std::nullopt;
}

void add_surveyed(SurveyedFile file, SyntaxJudge judge, Survey& out) {
  if (auto source = read_source_file(file.path)) {
    file.source = std::move(*source);
    look_for_mistakes(file, judge);
  } else if (!file.owner.empty() || source.error().reason != "not_text") {
    file.mistake = Fault{source.error().reason, source.error().message, source.error().hint};
  }
  out.files.push_back(std::move(file));
}

void survey_inventory(const fs::path& path, int depth, SyntaxJudge judge, Survey& out,
                      Findings& findings) {
  std::error_code ec;
  if (!fs::is_directory(path, ec)) return add_surveyed({path, ""}, judge, out);
  if (depth > kMaxSurveyDepth) return;
  for (const fs::path& entry : inventory_entries(path, out.left_out, findings))
    survey_inventory(entry, depth + 1, judge, out, findings);
}

}  // namespace

void look_for_mistakes(SurveyedFile& file, SyntaxJudge judge) {
  const FileForm form = file.source.form;
  if (form == FileForm::kScript || form == FileForm::kEncrypted) return;
  const std::string shown = shown_path(file.path);
  // A file with another extension, such as TOML, may be for another of Ansible's plugins.
  const bool is_yaml =
      !file.owner.empty() ||
      (form == FileForm::kYaml && (has_yaml_extension(file.path) || !file.path.has_extension()));
  if (is_yaml && !parse_json(file.source.text, shown)) {
    const YamlMistakes found = find_yaml_mistakes(file.source.text, shown);
    std::optional<Problem> first = found.content;
    if (!first && judge == SyntaxJudge::kOwnReader) first = found.syntax;
    if (first) file.mistake = Fault{first->code, first->message, first->hint};
    file.note = found.note;
  }
  if (!file.mistake && file.owner.empty()) file.mistake = range_mistake(file);
}

bool Survey::is_likely_read(const SurveyedFile& file) const {
  if (file.owner.empty() || file.owner == "all") return true;
  const auto names_owner = [&file](const std::string& line) {
    return find_word(line, file.owner) != std::string::npos;
  };
  return std::ranges::any_of(files, [&](const SurveyedFile& other) {
    return other.owner.empty() && std::ranges::any_of(split(other.source.text, '\n'), names_owner);
  });
}

Survey survey_files(const Layout& layout, SyntaxJudge judge, Findings& findings) {
  Survey out;
  survey_inventory(layout.inventory, 0, judge, out, findings);
  for (const fs::path& root : layout.variable_roots) {
    for (const std::string_view kind : kVariableFolders) {
      for (const auto& [owner, entries] : variable_entries(root / kind, findings)) {
        for (const fs::path& file : variable_files(entries[0], findings))
          add_surveyed({file, owner, kind == "host_vars"}, judge, out);
      }
    }
  }
  return out;
}

}  // namespace clusterctl::inventory
