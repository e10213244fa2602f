#include "inventory/mistakes.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "base/strings.h"
#include "base/yaml_mistakes.h"
#include "inventory/sources.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxCheckedBytes = 64 << 20;
constexpr int kMaxFolderDepth = 16;  // ends a loop of symbolic links

// Returns the first word of each line that is not a comment.
std::vector<std::string> first_words(const std::string& text) {
  std::vector<std::string> out;
  for (const std::string& line : split(text, '\n', true)) {
    const std::string words = trim(line);
    if (words.empty() || words[0] == '#' || words[0] == ';') continue;
    out.push_back(words.substr(0, words.find_first_of(" \t")));
  }
  return out;
}

// Returns the words that may name hosts: the first of each line, and the keys of YAML's flow style.
std::vector<std::string> host_patterns(const std::string& text) {
  std::vector<std::string> words = first_words(text);
  for (const std::string& line : split(text, '\n', true)) {
    for (const std::string& word : split(line.substr(0, line.find('#')), ' ', true)) {
      if (word.ends_with("':") || word.ends_with("\":")) words.push_back(word);
    }
  }
  constexpr std::string_view kAround = "{'\":";
  for (std::string& word : words) {
    word.erase(word.find_last_not_of(kAround) + 1);
    word.erase(0, word.find_first_not_of(kAround));
  }
  return words;
}

// Ansible reads a file as INI whatever its name is.
bool looks_like_ini(const std::string& text) {
  const auto words = first_words(text);
  const auto is_section = [](const std::string& word) {
    return word.size() > 2 && word.starts_with('[') && word.ends_with(']');
  };
  const auto is_key = [](const std::string& word) { return word.ends_with(':'); };
  return std::ranges::any_of(words, is_section) && std::ranges::none_of(words, is_key);
}

class MistakeSearch {
 public:
  explicit MistakeSearch(SyntaxJudge judge) : judge_(judge) {}

  const std::optional<Problem>& found() const { return found_; }

  void search(const fs::path& path, bool lists_hosts, int depth = 0) {
    std::error_code ec;
    if (found_ || depth > kMaxFolderDepth) return;
    if (fs::is_regular_file(path, ec)) found_ = mistake_in(path, lists_hosts);
    std::vector<fs::path> entries;
    for (fs::directory_iterator it(path, ec), end; !ec && it != end; it.increment(ec))
      entries.push_back(it->path());
    std::ranges::sort(entries);
    for (const fs::path& entry : entries) {
      const std::string name = entry.filename().string();
      if (name.starts_with('.') || name.ends_with('~')) continue;
      if (!is_beside_inventory(entry)) search(entry, lists_hosts, depth + 1);
    }
  }

  void search_variables(const fs::path& folder) {
    search(folder / "group_vars", false);
    search(folder / "host_vars", false);
  }

 private:
  std::optional<Problem> mistake_in(const fs::path& file, bool lists_hosts) const {
    const auto text = read_file(file, kMaxCheckedBytes);
    if (!text || !valid_utf8(*text)) return std::nullopt;
    if (text->starts_with("#!") && ::access(file.c_str(), X_OK) == 0) return std::nullopt;
    const std::string shown = one_line(file.string());
    if (is_yaml(file) || !file.has_extension()) {
      if (auto mistake = yaml_mistake(*text, shown, is_yaml(file))) return mistake;
    }
    if (!lists_hosts) return std::nullopt;
    for (const std::string& word : host_patterns(*text)) {
      if (const auto fine = check_ranges(word); !fine) {
        const Error& e = fine.error();
        return Problem{e.reason, fmt::format("{}: {}", shown, e.message), e.hint, ""};
      }
    }
    return std::nullopt;
  }

  std::optional<Problem> yaml_mistake(const std::string& text, const std::string& shown,
                                      bool named_as_yaml) const {
    if (parse_json(text, shown)) return std::nullopt;
    const YamlMistakes mistakes = find_yaml_mistakes(text, shown);
    if (!mistakes.syntax) return mistakes.content;
    if (!named_as_yaml || looks_like_ini(text)) return std::nullopt;
    if (mistakes.content) return mistakes.content;
    return judge_ == SyntaxJudge::kOwnReader ? mistakes.syntax : std::nullopt;
  }

  SyntaxJudge judge_;
  std::optional<Problem> found_;
};

}  // namespace

Status check_for_ansible(const fs::path& path, SyntaxJudge judge) {
  std::error_code ec;
  MistakeSearch search(judge);
  if (fs::is_directory(path / "inventory", ec)) {
    search.search(path / "inventory", true);
    search.search_variables(path / "inventory");
  } else {
    search.search(path, true);
  }
  search.search_variables(fs::is_directory(path, ec) ? path : path.parent_path());
  const std::optional<Problem>& found = search.found();
  if (!found) return {};
  return fail(Code::kRefused, found->code, found->message, found->hint);
}

}  // namespace clusterctl::inventory
