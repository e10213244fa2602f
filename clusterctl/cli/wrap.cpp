#include "cli/wrap.h"

#include <algorithm>

#include "base/strings.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

// The line has words from `start` on. The last ones make room for the ellipsis.
void end_with_ellipsis(std::string& line, size_t start, int width) {
  while (line.size() > start && display_width(line) + 2 > width) {
    const size_t space = line.rfind(' ');
    line.resize(space == std::string::npos ? start : std::max(start, space));
  }
  if (!line.ends_with("…")) line += line.size() > start ? " …" : "…";
}

// Splits 'w[1,5,9]' into 'w[1,5]' and 'w[9]'. Any other word stays as it is.
Lines range_in_pieces(const std::string& word, size_t room) {
  const size_t open = word.find('['), close = word.find(']');
  if (word.size() <= room || close == std::string::npos || open > close) return {word};
  if (word.find('"') < close && word.find('{') < open) return {word};  // It is a list in JSON.
  const std::string before = word.substr(0, open + 1), after = word.substr(close);
  Lines pieces;
  for (const std::string& run : split(word.substr(open + 1, close - open - 1), ',')) {
    if (pieces.empty() || pieces.back().size() + 1 + run.size() + after.size() > room) {
      pieces.push_back(before + run);
    } else {
      pieces.back() += "," + run;
    }
  }
  for (std::string& piece : pieces) piece += after;
  return pieces;
}

// A space between quotes belongs to its word.
size_t end_of_shell_word(std::string_view text, size_t at) {
  for (; at < text.size() && text[at] != ' '; ++at) {
    if (text[at] != '\'' && text[at] != '"') continue;
    if (const size_t close = text.find(text[at], at + 1); close != text.npos) at = close;
  }
  return at;
}

// An option and its value count as one word if they fit on a line.
Lines shell_words_of(const std::string& command, size_t room) {
  Lines out;
  for (size_t at = 0; at < command.size();) {
    const size_t end = end_of_shell_word(command, at);
    const std::string word = command.substr(at, end - at);
    const bool is_value = !out.empty() && out.back().starts_with('-') &&
                          out.back().find_first_of(" =") == std::string::npos &&
                          !word.starts_with('-');
    if (is_value && !word.empty() && out.back().size() + 1 + word.size() <= room) {
      out.back() += " " + word;
    } else if (!word.empty()) {
      append_lines(out, range_in_pieces(word, room));
    }
    at = end + 1;
  }
  return out;
}

bool is_listed_word(std::string_view list, std::string_view word) {
  return list.find(" " + std::string(word) + " ") != list.npos;
}

// Returns the length of the command that begins the text without backticks, or 0. It ends at a
// punctuation mark or where the sentence goes on.
size_t bare_command_length(std::string_view text) {
  constexpr std::string_view kPrograms =
      " clusterctl curl docker journalctl ssh ssh-copy-id ssh-keygen sudo systemctl ";
  constexpr std::string_view kProse =
      " a again all also an and are as at by can cannot continues does first for from has have how "
      "if in instead is it its lists may must not of on once or shows that the them then there to "
      "was what when where which why will with without ";
  size_t end = std::min(text.find(' '), text.size());
  if (!is_listed_word(kPrograms, text.substr(0, end))) return 0;
  while (end < text.size()) {
    const size_t next = end_of_shell_word(text, end + 1);
    const std::string_view word = text.substr(end + 1, next - end - 1);
    const size_t kept = word.find_last_not_of(",;.:)?") + 1;
    if (word.empty() || word[0] == '(' || word[0] == '`' ||
        is_listed_word(kProse, word.substr(0, kept)))
      break;
    const bool closes_own_bracket = word.ends_with(')') && text.rfind('(', next) != text.npos;
    if (kept > 0 && kept < word.size() && !closes_own_bracket) return end + 1 + kept;
    end = next;
  }
  return end;
}

// Fills lines with the words and commands of a sentence.
class SentenceLines {
 public:
  SentenceLines(const std::string& lead, const Margins& margins)
      : lines_{lead},
        width_(margins.width),
        indent_(static_cast<int>(margins.indent)),
        used_(display_width(lead)) {}

  // Consumes the word or command that begins the text, with the punctuation around it.
  void take(std::string_view& text) {
    size_t begin = text.starts_with('(') ? 1 : 0, end = begin;
    if (text.substr(begin).starts_with('`') && text.find('`', begin + 1) != text.npos) {
      end = text.find('`', ++begin);
    } else {
      end += bare_command_length(text.substr(begin));
    }
    const std::string whole(text.substr(0, text.find(' ', end)));
    text.remove_prefix(whole.size());
    if (end == begin) return add_word(whole);
    if (display_width(whole) <= width_ - std::min(indent_, 2)) return add(whole);
    add_long_command(whole.substr(0, begin), whole.substr(begin, end - begin), whole.substr(end));
  }

  Lines lines() && { return std::move(lines_); }

 private:
  void add_word(const std::string& word) {
    if (display_width(word) <= width_ - indent_) return add(word);
    for (size_t at = 0; at < word.size();) {
      const size_t end = std::min(word.find(',', at), word.size() - 1) + 1;
      add(word.substr(at, end - at), at > 0);
      at = end;
    }
  }

  // A long piece gets less indentation if it then fits.
  void add(const std::string& piece, bool glued = false) {
    const int needed = display_width(piece), gap = has_words_ && !glued ? 1 : 0;
    if (used_ + gap + needed > width_) {
      const int most = needed > width_ ? 2 : width_ - needed;
      begin_line(std::min({indent_, most, used_}));
    } else if (gap > 0) {
      lines_.back() += ' ';
      ++used_;
    }
    lines_.back() += piece;
    used_ += needed;
    has_words_ = true;
  }

  void add_long_command(const std::string& before, const std::string& command,
                        const std::string& after) {
    const auto indent = static_cast<size_t>(indent_);
    const std::string lead = has_words_ ? std::string(indent, ' ') : lines_.back();
    const Lines lines = wrap_command(lead + before, command,
                                     {std::max(1, width_ - display_width(after)), indent + 2});
    if (lines.empty()) return add(before + command + after);
    if (!has_words_) lines_.pop_back();
    append_lines(lines_, lines);
    lines_.back() += after;
    used_ = width_;
    has_words_ = true;
  }

  void begin_line(int indent) {
    lines_.back().erase(lines_.back().find_last_not_of(' ') + 1);
    if (lines_.back().empty()) lines_.pop_back();
    lines_.emplace_back(static_cast<size_t>(indent), ' ');
    used_ = indent;
  }

  Lines lines_;
  int width_, indent_, used_;
  bool has_words_ = false;
};

// A line that moves the cursor, or that is part of a continued command, has its layout already.
bool is_laid_out(std::string_view line) {
  for (size_t at = line.find("\x1b["); at != line.npos; at = line.find("\x1b[", at + 1)) {
    const size_t last = line.find_first_not_of("0123456789;", at + 2);
    if (last == line.npos || line[last] != 'm') return true;
  }
  return line.find('\r') != line.npos || line.ends_with(" \\");
}

std::string wrapped_message_line(const std::string& line, int width) {
  constexpr int kWidestLabel = 9;
  const size_t indent = line.find_first_not_of(' ');
  if (indent == line.npos || display_width(line) <= width || is_laid_out(line)) return line;
  const std::string first = line.substr(indent, line.find(' ', indent) - indent);
  const size_t rest = line.find_first_not_of(' ', indent + first.size());
  const bool has_label = rest != line.npos && display_width(first) <= kWidestLabel &&
                         (first.ends_with(':') || first.ends_with(":\x1b[0m"));
  const std::string lead = line.substr(0, has_label ? rest : indent);
  const size_t hanging = has_label ? static_cast<size_t>(display_width(lead)) : indent + 2;
  const Lines lines = wrap_sentence(lead, line.substr(lead.size()), {width, hanging});
  // The answer to a question follows on the same line.
  const bool keeps_space = line.ends_with(' ');
  return join(lines, "\n") + (keeps_space ? " " : "");
}

}  // namespace

Lines wrap_text(const std::string& lead, std::string_view text, const Margins& margins) {
  const Lines words = split(text, ' ', true);
  if (words.empty()) return {};
  if (margins.width <= 0) return {lead + join(words, " ")};
  const int indent = static_cast<int>(margins.indent);
  Lines out{lead};
  size_t start = lead.size();
  int used = display_width(lead);
  for (std::string word : words) {
    if (margins.max_lines > 0 && indent + display_width(word) > margins.width) word = "…";
    const int needed = display_width(word);
    const bool has_words = out.back().size() > start;
    if (used + has_words + needed > margins.width && (has_words || used > indent)) {
      if (out.size() == margins.max_lines) {
        end_with_ellipsis(out.back(), start, margins.width);
        break;
      }
      out.back().erase(out.back().find_last_not_of(' ') + 1);
      out.emplace_back(margins.indent, ' ');
      start = margins.indent;
      used = indent;
    } else if (has_words) {
      out.back() += ' ';
      ++used;
    }
    out.back() += word;
    used += needed;
  }
  return out;
}

Lines wrap_command(const std::string& lead, const std::string& command, const Margins& margins) {
  if (margins.width <= 0 || display_width(lead + command) <= margins.width) return {lead + command};
  const int room = margins.width - 2;  // The rest is for the backslash.
  const int indent = static_cast<int>(margins.indent);
  // With an escaped quote, it is no longer plain where the words end.
  if (room <= indent || command.contains('\\')) return {};
  Lines out;
  for (const std::string& word : shell_words_of(command, static_cast<size_t>(room - indent))) {
    if (out.empty()) {
      out.push_back(lead + word);
    } else if (display_width(out.back()) + 1 + display_width(word) <= room) {
      out.back() += " " + word;
    } else {
      out.back() += " \\";
      out.push_back(std::string(margins.indent, ' ') + word);
    }
    if (display_width(out.back()) > room) return {};
    if (margins.max_lines > 0 && out.size() > margins.max_lines) return {};
  }
  return out;
}

Lines wrap_sentence(const std::string& lead, std::string_view text, const Margins& margins) {
  if (text.empty()) return {};
  if (margins.width <= 0 || display_width(lead) + display_width(text) <= margins.width)
    return {lead + std::string(text)};
  SentenceLines sentence(lead, margins);
  while (!text.empty()) {
    if (text.front() == ' ') {
      text.remove_prefix(1);
    } else {
      sentence.take(text);
    }
  }
  return std::move(sentence).lines();
}

std::string wrap_message(std::string_view text, int width) {
  if (width <= 0) return std::string(text);
  Lines lines = split(text, '\n');
  for (std::string& line : lines) line = wrapped_message_line(line, width);
  return join(lines, "\n");
}

std::string labelled_row(const std::string& lead, const std::string& value, int width) {
  return lines_text(wrap_sentence(lead, value, {width, static_cast<size_t>(display_width(lead))}));
}

void append_lines(Lines& lines, const Lines& more) {
  lines.insert(lines.end(), more.begin(), more.end());
}

std::string lines_text(const Lines& lines) {
  return lines.empty() ? "" : join(lines, "\n") + "\n";
}

}  // namespace clusterctl::cli
