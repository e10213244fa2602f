#include "cli/spellings.h"

#include <algorithm>
#include <optional>

#include "base/strings.h"

namespace clusterctl::cli {
namespace {

// `typed` becomes `declared` on a command that has that. `key` goes before the value, and the
// option must suggest it.
struct Spelling {
  std::string_view typed, declared, key = {};
};
constexpr Spelling kSpellings[] = {
    {"--dry-run", "--plan"},
    {"--plan", "--dry-run"},
    {"--group", "--host-group"},
    {"-g", "--filter", "group="},
    {"--group", "--filter", "group="},
    {"--host-group", "--filter", "group="},
    {"-l", "--label"},
    {"--label", "--selector"},
    {"--address", "--addr"},
    {"--port", "--ssh-port"},
    {"--user", "--ssh-user"},
    {"--ssh-user", "--user"},
    {"-f", "FILE"},
    {"--file", "FILE"},
};

// An option as it was typed: "--name", "--name=value", "-n" or "-nvalue".
struct TypedOption {
  std::string name;
  std::optional<std::string> value;
};

TypedOption typed_option(const std::string& word) {
  const bool is_long = word.starts_with("--");
  const size_t end = is_long ? word.find('=') : 2;
  if (end >= word.size()) return {word, std::nullopt};
  return {word.substr(0, end), word.substr(end + (is_long ? 1 : 0))};
}

template <typename Named>
bool answers_to(const Named& named, const std::string& word) {
  return word == named.name || contains(named.aliases, word);
}

class Respeller {
 public:
  Respeller(const Tree& tree, const Options& common, const std::vector<std::string>& args)
      : tree_(tree), common_(common), next_(args.begin()), end_(args.end()) {}

  Respelled run() {
    while (next_ != end_ && *next_ != "--") {
      const std::string& word = *next_++;
      word.size() > 1 && word[0] == '-' ? take_option(word) : take_word(word);
    }
    // -y may stand before its command. A command without it asks nothing.
    if (yes_ && declared("--yes")) out_.args.emplace_back("--yes");
    if (help_) out_.args.emplace_back("--help");
    out_.args.insert(out_.args.end(), next_, end_);
    return std::move(out_);
  }

 private:
  void take_word(const std::string& word) {
    if (!has_command_ && word == "help") {
      help_ = true;
      return;
    }
    out_.args.push_back(word);
    if (has_command_) return;
    for (const Noun& noun : tree_.nouns) {
      if (noun_ || !answers_to(noun, word)) continue;
      noun_ = &noun;
      if (noun.default_command) noun.default_command->options(own_);
      return;
    }
    has_command_ = true;  // The parser reports a word that is none.
    own_ = Options();
    for (const CommandPtr& command : noun_ ? noun_->commands : tree_.commands) {
      if (answers_to(*command, word)) return command->options(own_);
    }
    out_.unknown = word;
    if (noun_) out_.noun = noun_->name;
  }

  void take_option(const std::string& word) {
    const TypedOption option = typed_option(word);
    if (const OptionSpec* spec = declared(option.name)) {
      out_.args.push_back(word);
      if (!spec->value.empty() && !option.value && next_ != end_) out_.args.push_back(*next_++);
    } else if (!noun_ && !has_command_ && (word == "--version" || word == "-V")) {
      out_.wants_version = true;
    } else if (word == "-y" || word == "--yes") {
      yes_ = true;
    } else if (!take_other_spelling(option)) {
      out_.args.push_back(word);
    }
  }

  bool take_other_spelling(TypedOption option) {
    const auto* row = std::ranges::find_if(kSpellings, [&](const Spelling& one) {
      const OptionSpec* spec = one.typed == option.name ? declared(one.declared) : nullptr;
      return spec && (one.key.empty() || contains(spec->suggestions, one.key));
    });
    if (row == std::end(kSpellings)) return false;
    const OptionSpec& spec = *declared(row->declared);
    if (spec.value.empty() && option.value) return false;
    if (!spec.value.empty() && !option.value && next_ != end_) option.value = *next_++;
    if (!spec.positional()) out_.args.emplace_back(row->declared);
    if (option.value) out_.args.push_back(std::string(row->key) + *option.value);
    return true;
  }

  const OptionSpec* declared(std::string_view name) const {
    for (const Options* options : {&own_, &common_}) {
      for (const OptionSpec& spec : options->all()) {
        if (contains(split(spec.names, ','), name)) return &spec;
      }
    }
    return nullptr;
  }

  const Tree& tree_;
  const Options& common_;
  std::vector<std::string>::const_iterator next_, end_;
  const Noun* noun_ = nullptr;
  bool has_command_ = false, help_ = false, yes_ = false;
  Options own_;
  Respelled out_;
};

}  // namespace

Respelled respell(const Tree& tree, const Options& common_options,
                  const std::vector<std::string>& args) {
  return Respeller(tree, common_options, args).run();
}

}  // namespace clusterctl::cli
