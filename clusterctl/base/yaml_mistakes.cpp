#include "base/yaml_mistakes.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <format>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "base/strings.h"
#include "base/yaml_scalars.h"

namespace clusterctl {
namespace {

constexpr size_t kMaxAliasedValues = 5'000'000;
constexpr size_t kMaxAliasedBytes = 64 << 20;
constexpr std::string_view kNoBreakSpace = "\xc2\xa0";

// Returns the mistake in a line that an editor does not show.
std::optional<Problem> unseen_mistake(std::string_view line, bool parser_stopped_here) {
  const size_t begin = line.find_first_not_of(" \t");
  if (begin == std::string_view::npos || line[begin] == '#') return std::nullopt;
  // A tab after spaces may be a part of a block of text.
  if (line[0] == '\t' || (parser_stopped_here && line.find('\t') < begin))
    return Problem{"bad_yaml", "the line is indented with a tab", "indent with spaces", ""};
  return no_break_space_in(line.substr(begin));
}

// The last quote of its kind is the open one if a value begins with it.
int line_of_open_quote(std::string_view text) {
  size_t open = text.size();
  for (const char quote : {'"', '\''}) {
    const size_t at = text.rfind(quote);
    if (at == std::string_view::npos) continue;
    if (at == 0 || std::string_view(" \n[{,").contains(text[at - 1])) open = std::min(open, at);
  }
  return static_cast<int>(std::ranges::count(text.substr(0, open), '\n')) + 1;
}

class MistakeFinder final : public YAML::EventHandler {
 public:
  explicit MistakeFinder(std::string_view file) : file_(file) {}

  const YamlMistakes& found() const { return found_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    constexpr const char* kWhy = "more than one document, or text after the end of the document";
    if (seen_document_) note(found_.syntax, mark, {"bad_yaml", kWhy, "", ""});
    seen_document_ = true;
  }
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark&, YAML::anchor_t anchor) override { finish(anchor, 1); }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (const auto text = texts_.find(anchor); text != texts_.end()) check_key(mark, text->second);
    const size_t size = found_.content ? 0 : sizes_[anchor];
    aliased_ += size;
    if (aliased_ > kMaxAliasedValues) {
      note(found_.content, mark,
           {"too_many_values",
            std::format("the aliases expand to more than {} values", kMaxAliasedValues),
            "use fewer aliases inside anchors", ""});
    }
    finish(YAML::NullAnchor, size);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    const bool plain = tag == "?";
    if (plain && expects_key() && found_.note.empty())
      found_.note = yaml_key_note(file_, mark.line + 1, text);
    if (plain) check_scalar(mark, text);
    check_key(mark, text);
    if (anchor != YAML::NullAnchor) texts_[anchor] = text;
    finish(anchor, 1 + (text.size() * kMaxAliasedValues / kMaxAliasedBytes));
  }

  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back({.anchor = anchor, .is_map = false});
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    if (expects_key()) {
      note(found_.content, mark,
           {"bad_yaml", "a key must be plain text", "quote a value that begins with {{", ""});
    }
    open_.push_back({.anchor = anchor, .is_map = true});
  }
  void OnMapEnd() override { close(); }

 private:
  struct Collection {
    YAML::anchor_t anchor = YAML::NullAnchor;
    bool is_map = false;
    size_t entries = 0;  // keys and values alternate in a mapping
    size_t size = 1;     // of everything inside, with aliases expanded
    std::map<std::string, int> key_lines = {};
  };

  void note(std::optional<Problem>& first, const YAML::Mark& mark, Problem problem) const {
    if (first) return;
    problem.message =
        std::format("{}:{}:{}: {}", file_, mark.line + 1, mark.column + 1, problem.message);
    first = std::move(problem);
  }

  bool expects_key() const {
    return !open_.empty() && open_.back().is_map && open_.back().entries % 2 == 0;
  }

  void check_scalar(const YAML::Mark& mark, const std::string& text) {
    const bool in_map = !open_.empty() && open_.back().is_map;
    if (in_map && (expects_key() || mark.line != key_line_)) {
      if (const auto space = no_break_space_in(text)) note(found_.content, mark, *space);
    }
    if (open_.empty() || expects_key()) return;
    if (is_huge_yaml_integer(text))
      note(found_.content, mark, {"bad_scalar", "the number is beyond 64 bits", "quote it", ""});
    if (const auto value = resolve_yaml_1_1(text); !value && value.error().reason == "bad_scalar")
      note(found_.content, mark, {"bad_scalar", value.error().message, value.error().hint, ""});
  }

  // Several merge keys in one mapping lose nothing.
  void check_key(const YAML::Mark& mark, const std::string& text) {
    if (!expects_key() || text == "<<") return;
    key_line_ = mark.line;
    const auto [first, fresh] = open_.back().key_lines.try_emplace(text, mark.line + 1);
    if (!fresh) note(found_.content, mark, repeated_yaml_key(text, first->second, mark.line + 1));
  }

  void close() {
    const Collection closed = std::move(open_.back());
    open_.pop_back();
    finish(closed.anchor, closed.size);
  }

  void finish(YAML::anchor_t anchor, size_t size) {
    if (anchor != YAML::NullAnchor) sizes_[anchor] = size;
    if (open_.empty()) return;
    ++open_.back().entries;
    open_.back().size += size;
  }

  std::string file_;
  YamlMistakes found_;
  bool seen_document_ = false;
  std::vector<Collection> open_;
  std::map<YAML::anchor_t, size_t> sizes_;
  std::map<YAML::anchor_t, std::string> texts_;  // of the anchors on scalars
  size_t aliased_ = 0;
  int key_line_ = -1;
};

}  // namespace

YamlMistakes find_yaml_mistakes(std::string_view text, std::string_view file_name) {
  MistakeFinder finder(file_name);
  try {
    std::istringstream stream{guarded_yaml(text)};
    YAML::Parser parser(stream);
    if (parser.HandleNextDocument(finder)) parser.HandleNextDocument(finder);
  } catch (const YAML::Exception& e) {
    YamlMistakes found = finder.found();
    found.syntax = explain_yaml_error(text, file_name, e.mark.line + 1, e.mark.column + 1, e.msg);
    return found;
  }
  return finder.found();
}

std::string yaml_key_note(std::string_view file_name, int line, std::string_view key) {
  const auto value = resolve_yaml_1_1(key);
  if (!value || value->is_string()) return "";
  return std::format("{}:{}: the key {} is kept as text, but Ansible reads it as {}; quote it",
                     file_name, line, key, value->is_number() ? "a number" : dump_json(*value));
}

std::optional<Problem> no_break_space_in(std::string_view scalar) {
  const size_t at = scalar.find(kNoBreakSpace);
  if (at == std::string_view::npos || scalar.find_first_of(" \"'") < at) return std::nullopt;
  if (at > 0 && scalar[at - 1] != ':' && scalar.substr(0, at) != "-") return std::nullopt;
  return Problem{"bad_yaml", "the line has a no-break space (U+00A0) where YAML needs a space",
                 "type the space again", ""};
}

std::string guarded_yaml(std::string_view text) {
  const size_t last = text.find_last_not_of(" \t");
  const bool ends_line = last != std::string_view::npos && text[last] == '\n';
  return ends_line ? std::string(text.substr(0, last + 1)) + "#" : std::string(text);
}

Problem explain_yaml_error(std::string_view text, std::string_view file_name, int line, int column,
                           std::string_view parser_message) {
  const auto placed = [file_name](int number, Problem problem) {
    problem.message = std::format("{}:{}: {}", file_name, number, problem.message);
    return problem;
  };
  if (parser_message == YAML::ErrorMsg::EOF_IN_SCALAR)
    return placed(line_of_open_quote(text), {"bad_yaml", "a quote is never closed", "", ""});
  const std::vector<std::string> lines = split(text, '\n');
  for (int number = 1; number <= std::min(line, static_cast<int>(lines.size())); ++number) {
    if (auto mistake = unseen_mistake(lines[number - 1], number == line))
      return placed(number, std::move(*mistake));
  }
  std::string hint;
  if (parser_message == YAML::ErrorMsg::MAP_VALUE || parser_message == YAML::ErrorMsg::END_OF_MAP)
    hint = "check the indentation and the colons in this line and the one before";
  if (parser_message == YAML::ErrorMsg::UNKNOWN_TOKEN) hint = "quote the value at this column";
  if (line == static_cast<int>(lines.size()) && lines.back().empty()) column = 1;
  return {"bad_yaml",
          std::format("{}:{}:{}: {}", file_name, line, column,
                      truncate_utf8(one_line(parser_message), 80)),
          std::move(hint), ""};
}

Problem repeated_yaml_key(std::string_view key, int first_line, int second_line) {
  const std::string lines = first_line == second_line
                                ? std::format("line {}", first_line)
                                : std::format("lines {} and {}", first_line, second_line);
  return {
      "repeated_key",
      std::format("the key \"{}\" appears twice, on {}", truncate_utf8(one_line(key), 80), lines),
      "merge the two entries into one", ""};
}

}  // namespace clusterctl
