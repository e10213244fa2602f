#include "cli/help.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

constexpr int kWidestHelp = 80, kWidestHelpTerm = 24, kLeastHelpText = 24;

// A term is an option, a command or a column; the text explains it.
struct HelpTerm {
  std::string term, text;
};
using HelpTerms = std::vector<HelpTerm>;

// Returns the column in which the texts of these terms begin.
int help_text_column(const HelpTerms& terms, int widest_term, int width) {
  int column = 6;
  for (const HelpTerm& one : terms) {
    const int needed = display_width(one.term) + 4;
    if (needed <= widest_term + 4) column = std::max(column, needed);
  }
  return width - column < kLeastHelpText ? 6 : column;
}

// A term that reaches into the column gets a line of its own.
Lines help_term_lines(const HelpTerms& terms, int column, int width) {
  const auto indent = static_cast<size_t>(column);
  Lines out;
  for (const HelpTerm& one : terms) {
    std::string lead = "  " + one.term;
    if (display_width(lead) + 2 > column || one.text.empty()) {
      append_lines(out, wrap_text("  ", one.term, {width, 4}));
      lead.clear();
    }
    lead.append(static_cast<size_t>(column - display_width(lead)), ' ');
    append_lines(out, wrap_sentence(lead, one.text, {width, indent}));
  }
  return out;
}

// A comment that does not fit behind its command stands above it.
Lines help_example_lines(const std::string& example, int width) {
  if (display_width(example) + 2 <= width) return {"  " + example};
  const size_t comment = example.find(" # ");
  Lines out;
  if (comment != std::string::npos) {
    for (const std::string& line : wrap_text("", example.substr(comment + 3), {width - 4}))
      out.push_back("  # " + line);
  }
  const std::string command = trim(example.substr(0, comment));
  const Lines lines = wrap_command("  ", command, {width, 6});
  append_lines(out, lines.empty() ? Lines{"  " + command} : lines);
  return out;
}

// Joins the lines of a paragraph that only continue the one before. The manual pages follow the
// same rule: a line that is indented or begins with "word:" is a new one.
Lines unwrapped_help_lines(const Lines& paragraph) {
  Lines out;
  for (const std::string& line : paragraph) {
    const size_t indent = line.find_first_not_of(' ');
    const bool is_prose = indent == 0 && !line.substr(0, line.find(' ')).ends_with(':');
    if (out.empty() || !(out.back().starts_with(' ') ? indent > 2 : is_prose)) {
      out.push_back(line);
      continue;
    }
    if (out.back().ends_with(" \\")) out.back().resize(out.back().size() - 2);
    out.back() += " " + trim(line);
  }
  return out;
}

Lines help_paragraph(const Lines& paragraph, int width) {
  Lines out;
  HelpTerms terms;
  const auto end_terms = [&] {
    const int column = help_text_column(terms, kWidestHelp / 2, width);
    append_lines(out, help_term_lines(std::exchange(terms, {}), column, width));
  };
  for (const std::string& line : unwrapped_help_lines(paragraph)) {
    const std::string words = trim(line);
    const bool indented = line.starts_with(' ');
    const bool is_example =
        indented && (paragraph[0].starts_with("Example") || words.starts_with("clusterctl "));
    const size_t gap = words.find("  ");
    if (indented && !is_example && gap != std::string::npos && words[gap - 1] != ':') {
      terms.push_back({words.substr(0, gap), trim(words.substr(gap))});
      continue;
    }
    end_terms();
    if (is_example) {
      append_lines(out, help_example_lines(words, width));
    } else if (display_width(line) <= width) {
      out.push_back(line);
    } else {
      append_lines(out, wrap_sentence(indented ? "  " : "", words, {width, indented ? 4U : 0U}));
    }
  }
  end_terms();
  return out;
}

Lines help_details(const std::string& details, int width) {
  Lines out, paragraph;
  for (const std::string& line : split(details + "\n", '\n')) {
    if (!trim(line).empty()) {
      paragraph.push_back(line);
    } else if (!paragraph.empty()) {
      out.emplace_back();
      append_lines(out, help_paragraph(std::exchange(paragraph, {}), width));
    }
  }
  return out;
}

const Json& help_entry(const Json& table, const std::string& path) {
  const Json* entry = &table;
  for (const std::string& word : split(path, ' ')) {
    const Json& commands = field(*entry, "commands");
    const auto found = std::find_if(commands.begin(), commands.end(),
                                    [&](const Json& one) { return text(one, "name") == word; });
    if (found != commands.end()) entry = &*found;
  }
  return *entry;
}

struct HelpParts {
  std::string usage;
  HelpTerms arguments{}, options{};
};

HelpParts help_parts(const Json& entry, const std::string& path) {
  HelpParts out{path + " [OPTIONS]"};
  for (const Json& option : field(entry, "options")) {
    const std::string names = text(option, "names"), value = text(option, "value");
    const bool required = field(option, "required") == true;
    if (names.starts_with('-')) {
      out.options.push_back({join(split(names, ','), ", ") + (value.empty() ? "" : " " + value),
                             text(option, "help") + (required ? " (required)" : "")});
      continue;
    }
    const std::string term = names + (field(option, "many") == true ? "..." : "");
    out.usage += required ? " " + term : " [" + term + "]";
    out.arguments.push_back({term, text(option, "help")});
  }
  out.options.push_back({"-h, --help", "show this help"});
  if (!field(entry, "commands").empty()) out.usage += " SUBCOMMAND";
  return out;
}

// The plural of a noun works too, but would only widen the list.
HelpTerm help_term_of(const Json& command) {
  const std::string name = text(command, "name");
  Lines names{name};
  append_lines(names, texts(field(command, "aliases")));
  std::erase(names, name + "s");
  return {join(names, ", "), text(command, "summary")};
}

// The summaries of all groups begin in the same column.
Lines help_command_groups(const Json& entry, int width) {
  HelpTerms all;
  for (const Json& command : field(entry, "commands")) all.push_back(help_term_of(command));
  const int column = help_text_column(all, kWidestHelpTerm, width);
  Lines out;
  for (const Json& group : field(entry, "groups")) {
    HelpTerms terms;
    for (const std::string& name : texts(field(group, "commands")))
      terms.push_back(help_term_of(help_entry(entry, name)));
    out.emplace_back();
    append_lines(out, wrap_text("", text(group, "title") + ":", {width}));
    append_lines(out, help_term_lines(terms, column, width));
  }
  return out;
}

}  // namespace

std::string help_page(const Json& table, const std::string& path, int width) {
  width = width <= 0 ? kWidestHelp : std::clamp(width, kLeastHelpText, kWidestHelp);
  const Json& entry = help_entry(table, path);
  const HelpParts parts = help_parts(entry, path);
  Lines out = wrap_text("", text(entry, "summary"), {width});
  append_lines(out, wrap_text("Usage: ", parts.usage, {width, 7}));
  const auto add = [&](const char* title, const HelpTerms& terms) {
    if (terms.empty()) return;
    append_lines(out, {"", title});
    append_lines(out,
                 help_term_lines(terms, help_text_column(terms, kWidestHelpTerm, width), width));
  };
  append_lines(out, help_details(get_string(entry, "details").value_or(""), width));
  add("Arguments:", parts.arguments);
  append_lines(out, help_command_groups(entry, width));
  add(&entry == &table ? "Global options:" : "Options:", parts.options);
  append_lines(out, help_details(get_string(entry, "notes").value_or(""), width));
  return lines_text(out);
}

}  // namespace clusterctl::cli
