// Reads group_vars/ and host_vars/ for the own reader.
#include <algorithm>
#include <format>

#include "base/strings.h"
#include "inventory/source_file.h"
#include "inventory/sources.h"

namespace clusterctl::inventory {
namespace {

constexpr size_t kMaxNamedEntries = 3;

bool has_owner(const Sources& sources, std::string_view kind, const std::string& name) {
  return kind == "group_vars" ? sources.groups.contains(name) : sources.hosts.contains(name);
}

// Returns the roots whose folder of this kind is read. A link from one to the other counts once.
std::vector<size_t> roots_with(const Layout& layout, const char* kind) {
  std::vector<size_t> out;
  std::error_code ec;
  for (size_t i = 0; i < layout.variable_roots.size(); ++i) {
    const fs::path folder = layout.variable_roots[i] / kind;
    if (!fs::is_directory(folder, ec)) continue;
    if (out.empty() || !fs::equivalent(folder, layout.variable_roots[0] / kind, ec))
      out.push_back(i);
  }
  return out;
}

void read_variable_entry(const fs::path& entry, Json& into, Sources& sources, Findings& findings) {
  for (const fs::path& file : variable_files(entry, findings)) {
    const auto document = read_variable_file(file);
    if (document) {
      findings.add_file(file);
      for (const std::string& note : document->notes) findings.note(note);
      overlay(into, document->value);
    } else if (document.error().reason != "unsupported_yaml") {
      findings.refuse(document.error());
    } else if (sources.for_ansible.empty()) {
      sources.for_ansible = document.error().message;
    }
  }
}

void note_unread_entries(const fs::path& root, const char* kind, const Sources& sources,
                         Findings& findings) {
  std::vector<std::string> strangers;
  for (const auto& [name, entries] : variable_entries(root / kind, findings)) {
    if (!has_owner(sources, kind, name)) {
      if (!name.ends_with(".md") && !std::ranges::all_of(entries, is_blank_file))
        strangers.push_back(shown_name(name));
      continue;
    }
    for (size_t i = 1; i < entries.size(); ++i) {
      findings.note(std::format("{} is left out: Ansible reads only {}", shown_path(entries[i]),
                                shown_path(entries[0])));
    }
  }
  if (strangers.empty()) return;
  const size_t more = strangers.size() - std::min(strangers.size(), kMaxNamedEntries);
  strangers.resize(strangers.size() - more);
  findings.note(std::format("{} of {}{} is left out: no such {}", kind, join(strangers, ", "),
                            more > 0 ? std::format(" and {} more", more) : "",
                            std::string_view(kind) == "group_vars" ? "group" : "host"));
}

}  // namespace

void read_variable_folders(const Layout& layout, Sources& sources, Findings& findings) {
  for (const char* kind : kVariableFolders) {
    for (const size_t root : roots_with(layout, kind)) {
      for (const auto& [name, entries] :
           variable_entries(layout.variable_roots[root] / kind, findings)) {
        if (!has_owner(sources, kind, name)) continue;
        Json& into = std::string_view(kind) == "group_vars" ? sources.group(name).file_vars[root]
                                                            : sources.hosts[name].file_vars;
        read_variable_entry(entries.front(), into, sources, findings);
      }
    }
  }
}

void note_unread_variables(const Layout& layout, const Sources& sources, Findings& findings) {
  std::error_code ec;
  for (const char* kind : kVariableFolders) {
    for (const size_t root : roots_with(layout, kind))
      note_unread_entries(layout.variable_roots[root], kind, sources, findings);
    const fs::path inner = layout.root.has_filename() ? layout.root : layout.root.parent_path();
    const fs::path outer = inner.parent_path();
    if (inner.filename() != "inventory" || !fs::is_directory(outer / kind, ec) ||
        fs::equivalent(outer / kind, inner / kind, ec))
      continue;
    findings.note(std::format("{} is left out: to read it too, give the folder {}",
                              shown_path(outer / kind), outer.empty() ? "." : shown_path(outer)));
  }
}

}  // namespace clusterctl::inventory
