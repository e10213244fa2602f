// The command `node disk`, which shows what takes the space on a node.
#include <format>

#include "cli/commands/node/commands.h"
#include "cli/session.h"
#include "cli/text.h"
#include "cli/wrap.h"

namespace clusterctl::cli {
namespace {

std::string megabytes_text(const Json& megabytes) {
  const int64_t mb = number(megabytes);
  if (mb < 1024) return std::format("{} MB", mb);
  return std::format("{:.1f} GB", static_cast<double>(mb) / 1024);
}

// No column gives way, because each entry needs its path and its command.
std::string disk_usage_text(const Json& usage, int width) {
  Table disks({"MOUNT", "SIZE", "FREE", "FREE-INODES"});
  for (const Json& disk : field(usage, "disks")) {
    disks.add({text(disk, "mount"), megabytes_text(field(disk, "size_mb")),
               megabytes_text(field(disk, "free_mb")), text(disk, "free_inodes")});
  }
  Table largest({"SIZE", "WHAT", "FREED-BY"});
  for (const Json& one : field(usage, "largest"))
    largest.add({megabytes_text(field(one, "size_mb")), text(one, "what"), text(one, "hint")});
  std::string out = disks.render(width) + "\n";
  if (!largest.empty()) out += largest.render(width) + "\n";
  if (field(usage, "complete") == false)
    out += "The time ran out, so sizes may be too small and entries may be missing.\n";
  return out + std::format("Nothing was deleted. To free space, run such a command on {}.\n",
                           text(usage, "node"));
}

class NodeDisk final : public Command {
 public:
  NodeDisk() : Command("disk", "Show what takes the space on a node's disks") {
    details =
        "The daemon logs in to the node and measures for up to 25 s. It deletes nothing.\n"
        "FREED-BY is a command that would delete the entry; check first that you can spare it.";
  }
  void options(Options& o) override { o.argument("NAME", name_, "name or id of the node"); }

  Result<int> run(Session& session) override {
    if (session.terminal.can_redraw()) session.note("measuring; this takes up to 25 s");
    const auto usage =
        session.call("POST", "/v1/nodes/" + client::escape(name_) + "/disk-usage", nullptr);
    if (!usage) return fail(usage.error());
    session.terminal.out(
        session.structured()
            ? session.document(*usage)
            : wrap_message(disk_usage_text(*usage, session.view_width()), session.view_width()));
    return kExitOk;
  }

 private:
  std::string name_;
};

}  // namespace

CommandPtr make_node_disk() {
  return std::make_unique<NodeDisk>();
}

}  // namespace clusterctl::cli
