#include "inventory/ansible_inventory.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "inventory/host_ranges.h"
#include "inventory/secret_values.h"

namespace clusterctl::inventory {
namespace {

std::unexpected<Error> mistake_error(const Fault& mistake) {
  return fail(Code::kRefused, mistake.code, mistake.message, mistake.hint);
}

fs::path whole_path(const fs::path& path) {
  std::error_code ec;
  return fs::weakly_canonical(fs::absolute(path / ".", ec), ec);
}

// Rebuilds the folder `from` in `to` of links, with copies in UTF-8 of the `recoded` files.
Status mirror_folder(const fs::path& from, const fs::path& to,
                     const std::map<fs::path, const std::string*>& recoded) {
  if (auto made = make_dirs(to, 0700); !made) return made;
  std::error_code ec;
  for (const auto& entry : fs::directory_iterator(from / ".", ec)) {
    const fs::path name = entry.path().filename(), source = from / name;
    const auto it = recoded.lower_bound(source);
    Status done;
    if (it != recoded.end() && it->first == source) {
      done = create_file(to / name, *it->second, 0600);
    } else if (it != recoded.end() && it->first.string().starts_with(source.string() + "/")) {
      done = mirror_folder(source, to / name, recoded);
    } else if (fs::create_symlink(whole_path(from) / name, to / name, ec); ec) {
      done = fail(errno_error("link", source));
    }
    if (!done) return done;
  }
  if (ec) return fail(errno_error("list", from));
  return {};
}

// Returns the folder in which Ansible finds what `layout.root` holds.
Result<fs::path> root_for_ansible(const Layout& layout, const Survey& survey,
                                  AnsibleRuns& ansible) {
  std::map<fs::path, const std::string*> recoded;
  for (const SurveyedFile& file : survey.files) {
    if (file.source.recoded) recoded[file.path] = &file.source.text;
  }
  if (recoded.empty()) return whole_path(layout.root);
  const auto folder = ansible.temporary_folder();
  if (!folder) return fail(folder.error());
  if (auto done = mirror_folder(layout.root, *folder / "recoded", recoded); !done)
    return fail(done.error());
  return *folder / "recoded";
}

Result<Sources> sources_of_answers(const std::string& exported, const std::string& listed,
                                   const std::string& shown) {
  auto one = parse_json_object(exported, "what Ansible has read");
  auto two = one ? parse_json_object(listed, "what Ansible has read") : fail(one.error());
  if (!two) {
    return fail(Code::kRefused, kAnsibleFailed, shown + ": " + two.error().message,
                "quote values that JSON cannot hold: .inf, .nan and very large numbers");
  }
  Sources out;
  add_listing(*one, out);
  if (out.hosts.size() > kMaxInventoryHosts) {
    return fail(Code::kRefused, "too_many",
                std::format("{} has more than {} hosts", shown, kMaxInventoryHosts));
  }
  Json& effective = (*two)["_meta"]["hostvars"];
  for (const auto& [name, host] : out.hosts) out.effective[name] = std::move(effective[name]);
  return out;
}

// Takes over what the survey has found in the files that Ansible has really read.
Status use_survey(Survey& survey, Sources& sources, AnsibleRuns& ansible, Findings& findings) {
  std::vector<SurveyedFile*> read, encrypted;
  for (SurveyedFile& file : survey.files) {
    const bool has_owner =
        file.of_host ? sources.hosts.contains(file.owner) : sources.groups.contains(file.owner);
    if (!file.owner.empty() && !has_owner) continue;
    read.push_back(&file);
    if (file.source.form == FileForm::kEncrypted) encrypted.push_back(&file);
  }
  auto names = decrypt_files(encrypted, ansible);
  if (!names) return fail(names.error());
  sources.encrypted_names = std::move(*names);
  for (const SurveyedFile* file : read) {
    if (file->mistake) return mistake_error(*file->mistake);
    findings.add_file(file->path);
    findings.note(file->note);
    if (file->owner.empty() && file->source.form == FileForm::kIni) sources.has_only_texts = true;
  }
  sources.left_out = survey.left_out;
  return {};
}

}  // namespace

Result<Sources> sources_by_ansible(const Layout& layout, SyntaxJudge judge, AnsibleRuns& ansible,
                                   Findings& findings) {
  Survey survey = survey_files(layout, judge, findings);
  if (findings.refused()) return fail(findings.refusal(layout.given));
  for (const SurveyedFile& file : survey.files) {
    if (file.mistake && survey.is_likely_read(file)) return mistake_error(*file.mistake);
  }
  const auto root = root_for_ansible(layout, survey, ansible);
  if (!root) return fail(root.error());
  const auto runs =
      ansible.list(layout.inventory == layout.root ? *root : *root / layout.inventory.filename(),
                   layout.variable_roots.size() > 1 ? *root : fs::path());
  if (!runs) return fail(runs.error());
  for (const ChildResult& run : *runs) {
    if (run.end != ChildResult::End::kSucceeded)
      return fail(explain_ansible_failure(run.output, layout, *root, survey));
  }
  const std::string shown = shown_path(layout.given);
  auto sources = sources_of_answers((*runs)[0].answer, (*runs)[1].answer, shown);
  if (!sources) {
    // The survey has the line of a value that JSON cannot hold.
    const auto file = std::ranges::find_if(survey.files, [](const SurveyedFile& surveyed) {
      return surveyed.mistake && surveyed.mistake->code == "bad_scalar";
    });
    return file == survey.files.end() ? fail(sources.error()) : mistake_error(*file->mistake);
  }
  if (auto used = use_survey(survey, *sources, ansible, findings); !used) return fail(used.error());
  // Ansible only warns about a misspelt "hosts:" and the like, and then leaves those hosts out.
  const std::string skipped = ansible_message((*runs)[1].output, "[WARNING]: Skipping ");
  if (skipped.contains("group"))
    sources->left_out.push_back({"a part of " + shown, "Skipping " + skipped});
  return sources;
}

}  // namespace clusterctl::inventory
