// Prints an error. A problem that many nodes share becomes one entry, and each hint stands once.
#include <algorithm>
#include <cctype>
#include <format>
#include <map>
#include <set>
#include <tuple>

#include "base/name_ranges.h"
#include "base/strings.h"
#include "cli/cells.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/views/plain_words.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

// This character stands for the name of a node. clean() has removed it from all texts.
constexpr char kNameMark = '\x01';
constexpr int kRangeRoom = 50;
// A script finds a name only where it is written out, so it gets no range for a few nodes.
constexpr size_t kFoldedInTerminal = 2, kFoldedInPipe = 4;

struct RefusalEntry {
  std::string code, text, hint;
  Lines nodes;
  size_t problems = 1;
};

bool continues_name(const std::string& text, size_t at, size_t beyond) {
  const auto is_letter = [&](size_t i) {
    return i < text.size() && std::isalnum(static_cast<unsigned char>(text[i])) != 0;
  };
  if (at >= text.size()) return false;
  return is_letter(at) || text[at] == '-' || text[at] == '_' ||
         (text[at] == '.' && is_letter(beyond));
}

std::string with_name_marked(std::string text, const std::string& name) {
  if (name.empty()) return text;
  for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
    const size_t end = at + name.size();
    if (!continues_name(text, at - 1, at - 2) && !continues_name(text, end, end + 1))
      text.replace(at, name.size(), 1, kNameMark);
  }
  return text;
}

// Commands that stop workloads or delete data are not offered for a whole range.
bool ends_with_command_for_many_nodes(const std::string& text) {
  static const Lines kVerbs{"accept",           "activate", "allocate", "check", "commission",
                            "maintenance exit", "unlock",   "update",   "verify"};
  return std::ranges::any_of(
      kVerbs, [&](const std::string& verb) { return text.ends_with("node " + verb + " "); });
}

// A command that takes many nodes gets their range. `otherwise` replaces the other marks.
std::string with_marks_filled(const std::string& text, const Lines& names,
                              const std::string& otherwise) {
  const std::string arguments = "'" + join(name_ranges(names), "' '") + "'";
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != kNameMark) {
      out += text[i];
    } else if (ends_with_command_for_many_nodes(out)) {
      out += display_width(arguments) <= kRangeRoom ? arguments : "NAME…";
    } else if (otherwise == "each" && text.compare(i + 1, 2, "'s") == 0) {
      out += "its";
      i += 2;
    } else if (otherwise == "each" && out.ends_with("node ")) {
      out.replace(out.size() - 5, 5, "each node");
    } else {
      out += otherwise;
    }
  }
  return out;
}

// A name that matches no node has no field of its own, but the message quotes it.
std::string subject_of_problem(const Problem& p) {
  if (!p.node.empty()) return clean(p.node);
  const Lines parts = split(shown_error_text(p.message), '"');
  return parts.size() == 3 ? parts[1] : "";
}

RefusalEntry entry_of_problem(const Problem& p) {
  const std::string prefix = p.node.empty() ? "" : clean(p.node) + ": ";
  const std::string message = shown_error_text(p.message);
  return {clean(p.code), message.starts_with(prefix) ? message : prefix + message, clean(p.hint),
          p.node.empty() ? Lines{} : Lines{clean(p.node)}};
}

RefusalEntry entry_of_many(const std::vector<const Problem*>& same, bool in_terminal) {
  Lines names;
  for (const Problem* p : same) names.push_back(subject_of_problem(*p));
  const Problem& first = *same.front();
  const std::string range =
      in_terminal ? ranges_up_to(names, kRangeRoom) : join(name_ranges(names), ", ");
  std::string text = with_name_marked(shown_error_text(first.message), names[0]);
  if (text.starts_with(std::string{kNameMark, ':', ' '})) text.erase(0, 3);
  if (first.node.empty() || text.contains(std::string{'"', kNameMark, '"'})) {
    text = with_marks_filled(text, names, range);
  } else {
    text = std::format("{}{}: {}", range,
                       names.size() > 3 ? " (" + count(names.size(), "node") + ")" : "",
                       with_marks_filled(text, names, "each"));
  }
  return {clean(first.code), text,
          with_marks_filled(with_name_marked(clean(first.hint), names[0]), names, "NAME"),
          first.node.empty() ? Lines{} : names, same.size()};
}

// Returns the problems of the whole request first, and then those of the nodes in natural order.
std::vector<RefusalEntry> refusal_entries(const std::vector<Problem>& problems, bool in_terminal) {
  std::map<std::tuple<std::string, std::string, std::string, bool>, size_t> positions;
  std::vector<std::vector<const Problem*>> groups;
  for (const Problem& p : problems) {
    const std::string name = subject_of_problem(p);
    const auto found =
        positions.try_emplace({p.code, with_name_marked(shown_error_text(p.message), name),
                               with_name_marked(clean(p.hint), name), p.node.empty()},
                              groups.size());
    if (found.second) groups.emplace_back();
    groups[found.first->second].push_back(&p);
  }
  std::vector<RefusalEntry> out;
  for (const auto& same : groups) {
    if (same.size() >= (in_terminal ? kFoldedInTerminal : kFoldedInPipe)) {
      out.push_back(entry_of_many(same, in_terminal));
      continue;
    }
    for (const Problem* p : same) out.push_back(entry_of_problem(*p));
  }
  std::ranges::stable_sort(out, [](const RefusalEntry& a, const RefusalEntry& b) {
    return !b.nodes.empty() && (a.nodes.empty() || natural_less(a.nodes[0], b.nodes[0]));
  });
  return out;
}

// Takes the problem out of a message that sums up several, because it is listed below.
std::string without_quoted_problem(std::string message, const std::string& problem) {
  const size_t at = message.find(problem);
  if (at == std::string::npos) return message;
  const size_t end = at + problem.size();
  if (const size_t first = message.rfind(", the first: ", at); first != std::string::npos)
    return message.erase(first, end - first);
  const size_t rest = message.find("; ", end);
  return rest == std::string::npos ? message : message.substr(rest + 2);
}

class RefusalPage {
 public:
  RefusalPage(const Error& error, size_t requested_nodes, bool in_terminal)
      : headline_(shown_error_text(error.message)), hint_(clean(error.hint)) {
    std::set<std::string> nodes;
    for (const Problem& p : error.problems) {
      if (!p.node.empty()) nodes.insert(p.node);
    }
    if (nodes.size() > 1 || (nodes.size() == 1 && requested_nodes > 1)) {
      tally_ = requested_nodes >= nodes.size()
                   ? std::format("{} of {} refused\n", nodes.size(), count(requested_nodes, "node"))
                   : count(nodes.size(), "node") + " refused\n";
    }
    const auto is_in_headline = [&](const Problem& p) {
      return !p.message.empty() && error.message.contains(p.message);
    };
    if (error.problems.size() == 1 && is_in_headline(error.problems[0])) {
      if (hint_.empty()) hint_ = clean(error.problems[0].hint);
      return;
    }
    entries_ = refusal_entries(error.problems, in_terminal);
    const auto has_the_hint = [&](const Problem& p) {
      // The error's own hint may name more nodes than that of the problem.
      const std::string start =
          p.hint.substr(0, p.node.empty() ? p.hint.npos : p.hint.find(p.node));
      return error.hint == p.hint ||
             (!start.empty() && is_in_headline(p) && error.hint.starts_with(start));
    };
    if (std::ranges::any_of(error.problems, has_the_hint)) hint_.clear();
    // A log may keep only the first line, so there it still tells the first problem.
    const auto quoted = std::ranges::find_if(error.problems, is_in_headline);
    if (in_terminal && quoted != error.problems.end())
      headline_ = without_quoted_problem(headline_, shown_error_text(quoted->message));
  }

  size_t size() const { return entries_.size(); }

  // Shows `most` entries. Each kind of problem gets one before any gets a second.
  std::string with_entries(size_t most, bool color) const {
    std::string out = in_state_tone(StateTone::kBad, "error:", color) + " " + headline_ + "\n";
    const std::vector<bool> shown = chosen(most);
    std::set<std::string> told{""};
    size_t left_out = 0;
    for (size_t i = 0; i < entries_.size(); ++i) {
      const RefusalEntry& entry = entries_[i];
      if (!shown[i]) {
        left_out += entry.problems;
        continue;
      }
      out += "  " + entry.text + (entry.code.empty() ? "" : " [" + entry.code + "]") + "\n";
      if (told.insert(entry.hint).second) out += "      hint: " + entry.hint + "\n";
    }
    if (left_out > 0)
      out += "  … and " + count(left_out, "more problem") + "; add `2>&1 | less` to see all\n";
    return out + tally_ + (hint_.empty() ? "" : "hint: " + hint_ + "\n");
  }

 private:
  std::vector<bool> chosen(size_t most) const {
    std::map<std::string, size_t> seen;
    std::vector<std::pair<size_t, size_t>> ranked;
    for (size_t i = 0; i < entries_.size(); ++i) ranked.emplace_back(seen[entries_[i].code]++, i);
    std::ranges::sort(ranked);
    std::vector<bool> out(entries_.size(), false);
    for (size_t i = 0; i < std::min(most, ranked.size()); ++i) out[ranked[i].second] = true;
    return out;
  }

  std::string headline_, hint_, tally_;
  std::vector<RefusalEntry> entries_;
};

}  // namespace

void print_error(Terminal& terminal, const Error& error, size_t requested_nodes, bool color) {
  const int width = terminal.error_width();
  const RefusalPage page(error, requested_nodes, width > 0);
  if (width <= 0) return terminal.err(page.with_entries(page.size(), false));
  // The command and the next prompt take a line each.
  const int room = std::max(1, terminal.height() - 2);
  for (size_t most = std::min(page.size(), static_cast<size_t>(room));; --most) {
    const std::string text = wrap_message(plain_sentence(page.with_entries(most, color)), width);
    if (most <= 1 || std::ranges::count(text, '\n') <= room) return terminal.err(text);
  }
}

}  // namespace clusterctl::cli
