// Finds the file, the line and the cause in the output of a failed ansible-inventory.
#include <algorithm>
#include <charconv>
#include <format>

#include "base/strings.h"
#include "inventory/ansible_inventory.h"
#include "inventory/secret_values.h"

namespace clusterctl::inventory {
namespace {

// Each of Ansible's plugins tries the file, but only the failure of the one for its form matters.
std::string plugin_for(const SourceFile& source) {
  if (source.form == FileForm::kScript) return "script";
  if (source.form == FileForm::kIni) return "ini";
  return ("\n" + source.text).find("\nplugin:") == std::string::npos ? "yaml" : "auto";
}

// The warning may be wrapped at any space, and ansible.cfg may give the plugin a longer name.
std::string failure_of_plugin(std::string output, const std::string& plugin) {
  std::string joined = output;
  std::ranges::replace(joined, '\n', ' ');
  for (const std::string& words : {plugin + " plugin:", plugin + "' plugin:"}) {
    const size_t at = joined.find(words);
    if (at == std::string::npos) continue;
    std::string message = ansible_message(output.replace(at, words.size(), words), words);
    constexpr std::string_view kRepeated = "Failed to parse inventory: ";
    return message.starts_with(kRepeated) ? message.substr(kRepeated.size()) : message;
  }
  return "";
}

// Removes "FILE:LINE: " from the beginning of the cause, and returns the line or 0.
size_t take_line_number(std::string& cause) {
  if (!cause.starts_with('/')) return 0;
  for (size_t at = cause.find(':'); at != std::string::npos; at = cause.find(':', at + 1)) {
    size_t line = 0;
    const auto [end, error] =
        std::from_chars(cause.data() + at + 1, cause.data() + cause.size(), line);
    if (error != std::errc() || *end != ':') continue;
    cause = trim(end + 1);
    return line;
  }
  return 0;
}

// Returns the pieces of input that the cause quotes, the most telling first.
std::vector<std::string> quoted_pieces(const std::string& cause) {
  std::vector<std::string> out;
  const auto between = [&](std::string_view before, std::string_view after) {
    const size_t at = cause.find(before), begin = at + before.size();
    if (at == std::string::npos) return;
    const size_t end = after.empty() ? cause.size() : cause.find(after, begin);
    out.push_back(cause.substr(begin, end - begin));
  };
  between("got: ", "");
  between("Section [", "]");
  between("'", "'");
  between("\"", "\"");
  between("plugin '", "'");
  return out;
}

// Ansible 2.19 names no line, and earlier versions do not for every cause. A line counts only if no
// other one fits.
size_t line_by_words(const std::string& cause, const std::string& text) {
  const std::vector<std::string> lines = split(text, '\n');
  std::vector<std::string> pieces = quoted_pieces(cause);
  const bool of_range = cause.contains("range");
  if (of_range) pieces.emplace_back("[");
  for (const std::string& piece : pieces) {
    std::vector<size_t> found;
    for (size_t i = 0; i < lines.size(); ++i) {
      const std::string line = trim(lines[i]);
      const size_t open = line.find('[');
      const bool has_range =
          open != std::string::npos && open > 0 && open < line.find_first_of(" =#;");
      if (piece == "[" ? has_range : find_word(line, piece) != std::string::npos)
        found.push_back(i + 1);
    }
    if (found.size() == 1) return found[0];
  }
  return 0;
}

Error failure_in_file(const std::string& output, const SurveyedFile& file, const Layout& layout) {
  std::string cause = failure_of_plugin(output, plugin_for(file.source));
  if (cause.empty()) cause = "no inventory plugin that Ansible has enabled takes this file";
  size_t line = take_line_number(cause);
  if (line == 0) line = line_by_words(cause, file.source.text);
  return {Code::kRefused,
          kAnsibleFailed,
          std::format("{}{}: {}", shown_path(file.path), line > 0 ? std::format(":{}", line) : "",
                      cause),
          line > 0 ? ""
                   : std::format("ansible-inventory -i {} --list shows more",
                                 shown_path(layout.inventory)),
          {}};
}

}  // namespace

Error explain_ansible_failure(const std::string& output, const Layout& layout, const fs::path& root,
                              const Survey& survey) {
  const std::string error = ansible_error(output);
  const SurveyedFile* encrypted = nullptr;
  for (const SurveyedFile& file : survey.files) {
    const fs::path inside =
        layout.root.empty() ? file.path : file.path.lexically_relative(layout.root);
    const bool is_named = output.contains((root / inside).string() + "\n");
    if (file.source.form == FileForm::kEncrypted) {
      if (is_named || (!encrypted && survey.is_likely_read(file))) encrypted = &file;
    } else if (is_named && file.owner.empty() && error.starts_with("Completely failed")) {
      return failure_in_file(output, file, layout);
    }
  }
  if (encrypted && lower(output).contains("decrypt")) {
    return {Code::kRefused,
            "vault",
            shown_path(encrypted->path) + " is encrypted with ansible-vault, and no password fits",
            kVaultPasswordHint,
            {}};
  }
  for (const SurveyedFile& file : survey.files) {
    if (file.owner.empty()) continue;
    const bool is_named = output.contains("_vars/" + file.owner);
    const auto read = read_variable_file(file.path);
    if (!read && read.error().reason != "unsupported_yaml" &&
        (is_named || survey.is_likely_read(file)))
      return {Code::kRefused, read.error().reason, read.error().message, read.error().hint, {}};
  }
  const std::string shown = shown_path(layout.inventory);
  return {Code::kRefused,
          kAnsibleFailed,
          std::format("ansible-inventory cannot read {}: {}", shown, error),
          std::format("ansible-inventory -i {} --list shows more", shown),
          {}};
}

}  // namespace clusterctl::inventory
