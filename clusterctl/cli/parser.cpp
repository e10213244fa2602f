#include "cli/parser.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <format>
#include <set>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/command_table.h"
#include "cli/help.h"
#include "cli/node_ranges.h"

namespace clusterctl::cli {
namespace {

// CLI11 would read [101-103], a range of nodes whose names are numbers, as a list in brackets. A
// NUL at its end prevents that; no argument can have one of its own.
void shield_range(std::string& arg) {
  if (arg.size() > 2 && arg.front() == '[' && arg.back() == ']' &&
      (arg.find_first_not_of("0123456789,-:", 1) == arg.size() - 1 || names_in_range(arg)))
    arg += '\0';
}

void unshield_range(std::string& arg) {
  if (arg.ends_with('\0')) arg.pop_back();
}

// Builds CLI11's tree from ours and records the chosen command. Nouns and commands that `args` does
// not mention are added without options, because building all options takes longer than most
// commands do.
class Parser {
 public:
  Parser(Tree& tree, const Options& common_options, const std::vector<std::string>& args,
         int help_width)
      : app_(kProgramSummary, "clusterctl"), given_(args.begin(), args.end()) {
    app_.require_subcommand(1);
    app_.formatter_fn([&tree, &common_options, help_width](const CLI::App* app, const std::string&,
                                                           CLI::AppFormatMode) {
      return help_page(command_table(tree, common_options), path_of(app), help_width);
    });
    add_options(app_, common_options, "Global options", "", "");
    for (Noun& noun : tree.nouns) add_noun(noun);
    for (const CommandPtr& c : tree.commands) add_command(app_, "", *c);
  }

  Result<Parsed> parse(std::vector<std::string> args) {
    if (auto empty = refuse_empty_values(args); !empty) return fail(empty.error());
    const std::vector<std::string> words = args;
    std::ranges::for_each(args, shield_range);
    std::reverse(args.begin(), args.end());
    try {
      app_.parse(args);
    } catch (const CLI::CallForHelp& e) {
      // --help after an unknown command is a usage error.
      if (!app_.remaining(true).empty()) return fail(explain(e));
      return Parsed{nullptr, app_.help()};
    } catch (const CLI::ParseError& e) {
      if (auto ok = refuse_options_as_values(words); !ok) return fail(ok.error());
      if (!error_.message.empty()) return fail(std::move(error_));
      return fail(explain(e));
    } catch (const std::exception& e) {
      return fail(Code::kInternal, "parser", one_line(e.what()));
    }
    if (auto ok = refuse_options_as_values(words); !ok) return fail(ok.error());
    if (!error_.message.empty()) return fail(std::move(error_));
    return Parsed{chosen_, ""};
  }

 private:
  void add_noun(Noun& noun) {
    CLI::App* sub = app_.add_subcommand(noun.name, noun.summary);
    for (const std::string& alias : noun.aliases) sub->alias(alias);
    if (!is_given(noun)) return;
    sub->fallthrough();
    if (noun.default_command) {
      fill(*sub, noun.name, *noun.default_command);
    } else {
      sub->require_subcommand(1);
    }
    for (const CommandPtr& c : noun.commands) add_command(*sub, noun.name, *c);
  }

  void add_command(CLI::App& parent, const std::string& noun, Command& command) {
    CLI::App* sub = parent.add_subcommand(command.name, command.summary);
    for (const std::string& alias : command.aliases) sub->alias(alias);
    if (!is_given(command)) return;
    sub->fallthrough();
    fill(*sub, noun, command);
  }

  template <typename Named>
  bool is_given(const Named& named) const {
    return given_.count(named.name) > 0 ||
           std::any_of(named.aliases.begin(), named.aliases.end(),
                       [this](const std::string& alias) { return given_.count(alias) > 0; });
  }

  void fill(CLI::App& sub, const std::string& noun, Command& command) {
    Options o;
    command.options(o);
    add_options(sub, o, "Options", noun, command.name);
    // A noun that runs alone completes after its subcommand: the first one is the deepest.
    sub.parse_complete_callback([this, &command] {
      if (!chosen_) chosen_ = &command;
    });
  }

  void add_options(CLI::App& app, const Options& options, const std::string& group,
                   const std::string& noun, const std::string& command) {
    for (const OptionSpec& spec : options.all()) {
      if (spec.value.empty()) {
        app.add_flag_callback(
               spec.names, [this, spec] { remember(spec.set({})); }, spec.help)
            ->group(group);
        continue;
      }
      const auto take = [this, spec, noun, command](CLI::results_t given) {
        // CLI11 2.4 takes {} for an empty list, and puts this mark behind it.
        if (given == CLI::results_t{"{}", "%%"}) given.pop_back();
        std::ranges::for_each(given, unshield_range);
        const auto values = expand_node_ranges(noun, command, spec, given);
        remember(values ? check(spec, *values) : fail(values.error()));
        return true;
      };
      CLI::Option* o = app.add_option(spec.names, take, spec.help);
      o->type_size(1)
          ->type_name(spec.positional() ? "" : spec.value)
          ->allow_extra_args(spec.positional() && spec.many);
      if (spec.many) {
        o->expected(spec.positional() ? (spec.required ? 1 : 0) : 1,
                    spec.positional() ? CLI::detail::expected_max_vector_size : 1);
        o->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
      }
      o->required(spec.required);
      if (!spec.positional()) o->group(group);
    }
  }

  static Status check(const OptionSpec& spec, const std::vector<std::string>& given) {
    for (const std::string& g : given) {
      if (spec.choices.empty() || std::ranges::contains(spec.choices, g)) continue;
      const std::string near = nearest(g, spec.choices);
      return fail(Code::kInvalid, "usage",
                  std::format("{}: \"{}\" is not one of {}", long_name(spec), one_line(g),
                              join(spec.choices, ", ")),
                  near.empty() ? "" : std::format("did you mean {}?", near));
    }
    return given.empty() ? Status() : spec.set(given);
  }

  static std::string long_name(const OptionSpec& spec) {
    const size_t comma = spec.names.find(',');
    return comma == std::string::npos ? spec.names : spec.names.substr(comma + 1);
  }

  void remember(const Status& status) {
    if (!status && error_.message.empty()) error_ = status.error();
  }

  // CLI11 would take the following word as the value of "--name=".
  static Status refuse_empty_values(const std::vector<std::string>& args) {
    for (const std::string& arg : args) {
      if (arg == "--") break;
      if (arg.size() > 3 && arg.starts_with("--") && arg.find('=') == arg.size() - 1) {
        return fail(Code::kInvalid, "usage",
                    std::format("{} needs a value", one_line(arg.substr(0, arg.size() - 1))));
      }
    }
    return {};
  }

  // With an unset variable, CLI11 would read "--reason $WHY --plan" as a job whose reason is
  // "--plan".
  Status refuse_options_as_values(const std::vector<std::string>& args) const {
    for (size_t i = 0; i + 1 < args.size() && args[i] != "--"; ++i) {
      const CLI::Option* option = option_named(args[i]);
      if (!option || option->get_items_expected_max() == 0) continue;
      const std::string& value = args[++i];
      if (!option_named(value.substr(0, value.find('=')))) continue;
      const std::string name = option->get_name();
      return fail(Code::kInvalid, "usage",
                  std::format("{} needs a value, but the option {} follows", name, one_line(value)),
                  "is a shell variable unset? If that is the value, join both with \"=\"");
    }
    return {};
  }

  // Returns the option of the chosen command or of the program, or null.
  const CLI::Option* option_named(const std::string& word) const {
    if (word.size() < 2 || word[0] != '-') return nullptr;
    for (const CLI::App* app = deepest(); app; app = app->get_parent()) {
      if (const CLI::Option* option = app->get_option_no_throw(word)) return option;
    }
    return nullptr;
  }

  const CLI::App* deepest() const {
    const CLI::App* app = &app_;
    while (!app->get_subcommands().empty()) app = app->get_subcommands().back();
    return app;
  }

  // Rewords a CLI11 error and suggests what the user probably meant.
  Error explain(const CLI::ParseError& e) const {
    const CLI::App* app = deepest();
    const std::string where = app == &app_ ? "clusterctl" : path_of(app);
    Error error{Code::kInvalid, "usage", one_line(e.what()), std::format("{} --help", where), {}};
    std::vector<std::string> known;
    // An unknown command also causes a "missing command" error; reporting the word is more useful.
    std::string word;
    for (const std::string& extra : app_.remaining(true)) {
      if (word.empty()) word = extra;
    }
    const bool missing = dynamic_cast<const CLI::RequiredError*>(&e) != nullptr;
    const bool no_command = missing && app->get_require_subcommand_min() > 0 && !needs_option(*app);
    if (no_command && word.empty()) {
      collect(*app, false, known);
      error.message = std::format("{} needs a command: {}", where, join(known, ", "));
      return error;
    }
    if (missing && !no_command) return error;
    if (!word.empty()) {
      const bool option = word.starts_with("-");
      for (const CLI::App* a = app; a; a = option ? a->get_parent() : nullptr)
        collect(*a, option, known);
      error.message = std::format("{} does not know \"{}\"", where, one_line(word));
    }
    if (word.size() > 1 && word[0] == '-') word = word.substr(0, word.find('='));
    const std::string near = word.empty() ? "" : nearest(word, known);
    if (!near.empty()) error.hint = std::format("did you mean {}? See {} --help", near, where);
    return error;
  }

  static bool needs_option(const CLI::App& app) {
    const auto options = app.get_options();
    return std::any_of(options.begin(), options.end(),
                       [](const CLI::Option* o) { return o->get_required() && o->count() == 0; });
  }

  static void collect(const CLI::App& app, bool options, std::vector<std::string>& out) {
    if (options) {
      for (const CLI::Option* o : app.get_options()) {
        for (const std::string& name : o->get_lnames()) out.push_back("--" + name);
      }
      return;
    }
    for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; })) {
      out.push_back(sub->get_name());
    }
  }

  static std::string path_of(const CLI::App* app) {
    std::string out = app->get_name();
    for (const CLI::App* a = app->get_parent(); a; a = a->get_parent())
      out.insert(0, a->get_name() + " ");
    return out;
  }

  CLI::App app_;
  std::set<std::string> given_;
  Command* chosen_ = nullptr;
  Error error_;
};

}  // namespace

Result<Parsed> parse(Tree& tree, const Options& common_options, std::vector<std::string> args,
                     int help_width) {
  return Parser(tree, common_options, args, help_width).parse(std::move(args));
}

}  // namespace clusterctl::cli
