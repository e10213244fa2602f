#include "base/yaml_mistakes.h"

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "base/strings.h"

namespace clusterctl {
namespace {

constexpr size_t kMaxAliasedValues = 5'000'000;

class MistakeFinder final : public YAML::EventHandler {
 public:
  explicit MistakeFinder(std::string_view file) : file_(file) {}

  const YamlMistakes& found() const { return found_; }

  void bad_syntax(const YAML::Mark& mark, std::string_view why) {
    note(found_.syntax, mark, {"bad_yaml", truncate_utf8(one_line(why), 80), "", ""});
  }

  void OnDocumentStart(const YAML::Mark& mark) override {
    if (seen_document_)
      bad_syntax(mark, "more than one document, or text after the end of the document");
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
            fmt::format("the aliases expand to more than {} values", kMaxAliasedValues),
            "use fewer aliases inside anchors", ""});
    }
    finish(YAML::NullAnchor, size);
  }

  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                const std::string& text) override {
    check_key(mark, text);
    if (anchor != YAML::NullAnchor) texts_[anchor] = text;
    finish(anchor, 1);
  }

  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back({.anchor = anchor, .is_map = false});
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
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
        fmt::format("{}:{}:{}: {}", file_, mark.line + 1, mark.column + 1, problem.message);
    first = std::move(problem);
  }

  // Several merge keys in one mapping lose nothing.
  void check_key(const YAML::Mark& mark, const std::string& text) {
    if (open_.empty() || !open_.back().is_map || open_.back().entries % 2 != 0 || text == "<<")
      return;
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
};

}  // namespace

YamlMistakes find_yaml_mistakes(std::string_view text, std::string_view file_name) {
  MistakeFinder finder(file_name);
  try {
    std::istringstream stream{std::string(text)};
    YAML::Parser parser(stream);
    if (parser.HandleNextDocument(finder)) parser.HandleNextDocument(finder);
  } catch (const YAML::Exception& e) {
    finder.bad_syntax(e.mark, e.msg);
  }
  return finder.found();
}

Problem repeated_yaml_key(std::string_view key, int first_line, int second_line) {
  const std::string lines = first_line == second_line
                                ? fmt::format("line {}", first_line)
                                : fmt::format("lines {} and {}", first_line, second_line);
  return {
      "repeated_key",
      fmt::format("the key \"{}\" appears twice, on {}", truncate_utf8(one_line(key), 80), lines),
      "merge the two entries into one", ""};
}

}  // namespace clusterctl
