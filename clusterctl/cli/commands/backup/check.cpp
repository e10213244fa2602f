// This file words the verdict of `cluster backups check`.
#include <format>

#include "base/strings.h"
#include "cli/commands/backup/commands.h"
#include "cli/session.h"
#include "cli/text.h"

namespace clusterctl::cli {
namespace {

Status verdict_of_check(const Json& answer) {
  const Json &backup = field(answer, "backup"), &copy = field(answer, "copy");
  const std::string id = text(backup, "id"), there = text(copy, "state");
  if (text(backup, "state") == "damaged") {
    return fail(Code::kRefused, "backup_damaged",
                std::format("backup {} is damaged: {}", id, text(backup, "problem")),
                there == "ok" ? "its copy is intact: clusterctl cluster backups retrieve " + id
                              : "copy it again, or make a new one with clusterctl cluster backup");
  }
  if (text(backup, "state") != "ok") {
    return fail(Code::kRefused, "backup_key_missing",
                std::format("backup {} comes from elsewhere, and no stored key opens it", id),
                "give --identity or --passphrase-file");
  }
  if (field(answer, "former_key") == true && field(answer, "content_checked") != true) {
    return fail(Code::kRefused, "backup_key_missing", std::format("backup {} has a former key", id),
                "give it with --identity or --passphrase-file, or make a new backup");
  }
  if (there == "damaged") {
    return fail(Code::kRefused, "backup_damaged", text(copy, "problem"),
                "clusterctl cluster backups copy writes the newest backups again");
  }
  if (there != "unread") return {};
  return fail(Code::kRefused, "destination_failed", text(copy, "problem"),
              "--no-copy checks only the controller's file");
}

void show_verified_data(Session& session, const Json& backup) {
  for (const auto& [service, saved] : field(backup, "services").items()) {
    std::vector<std::string> counts;
    for (const auto& [kind, n] : field(saved, "verified").items())
      counts.push_back(std::format("{}: {}", clean(kind), number(n)));
    if (counts.empty()) continue;
    session.line(
        std::format("its data matched the live {} ({})", clean(service), join(counts, ", ")));
  }
  if (field(backup, "verified") == false)
    session.line("its data was not compared with the live cluster");
}

}  // namespace

Status report_backup_check(Session& session, const Json& answer) {
  if (session.structured()) session.data(answer);
  if (auto ok = verdict_of_check(answer); !ok || session.structured() || session.quiet) return ok;
  const Json &backup = field(answer, "backup"), &copy = field(answer, "copy");
  const std::string id = text(backup, "id"), there = text(copy, "state");
  session.line(field(answer, "content_checked") == true
                   ? id + " is intact"
                   : id + " is unchanged, but no stored key opens it; --identity or "
                          "--passphrase-file checks its content");
  show_verified_data(session, backup);
  if (const std::string problem = text(copy, "problem"); !problem.empty())
    session.note("warning: " + problem);
  if (there == "ok") session.line("its copy is intact");
  if (there == "replaced") session.line("the copy was written again, and is intact now");
  return {};
}

}  // namespace clusterctl::cli
