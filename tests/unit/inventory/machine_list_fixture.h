// Reads a text as a list of machines.
#pragma once

#include <gmock/gmock.h>

#include "base/strings.h"
#include "fakes/temp_dir.h"
#include "inventory/lists/machine_list.h"

namespace clusterctl::inventory {

class MachineListTest : public testing::Test {
 protected:
  std::optional<Result<Inventory>> read(const std::string& text, const std::string& name = "list") {
    return read_machine_list(dir_.write(name, text), {"service-master", "service-worker"},
                             group_map_, read_sheet_options(columns_, where_).value());
  }

  // Returns the entries of a request, or the text of the refusal.
  Json entries(const std::string& text, const std::string& name = "list") {
    const auto list = read(text, name);
    if (!list) return "no list";
    if (!*list) {
      std::string said = list->error().line();
      for (const Problem& p : list->error().problems) said += "\n" + p.message;
      return said;
    }
    notes_ = join((*list)->notes, "\n");
    for (const std::string& warning : (*list)->warnings) notes_ += "\nwarning: " + warning;
    guessed_.clear();
    for (const LeftOut& part : (*list)->left_out)
      notes_ += "\n" + part.file + " is left out: " + part.why;
    Json out = Json::array();
    for (const NodeDraft& node : (*list)->nodes) {
      Json entry = node.listed;
      guessed_ += join(get_strings(entry, "guessed").value(), " ");
      entry.erase("guessed");
      entry.erase("keep_vars");
      entry["spec"] = node.spec;
      if (!node.name.empty()) entry["name"] = node.name;
      out.push_back(std::move(entry));
    }
    return out;
  }

  std::string refusal(const std::string& text, const std::string& name = "list") {
    return plain_text(entries(text, name));
  }

  static std::string launchpad(const std::string& hosts,
                               const std::string& api = "launchpad.mirantis.com/mke/v1.4") {
    return "apiVersion: " + api + "\nkind: mke\nspec:\n  hosts:\n" + hosts;
  }

  TempDir dir_;
  std::map<std::string, std::string> group_map_;
  std::vector<std::string> columns_, where_;
  std::string notes_, guessed_;
};

}  // namespace clusterctl::inventory
