#include "inventory/secret_values.h"

#include <format>
#include <map>

#include "base/strings.h"
#include "base/value_marks.h"
#include "base/yaml.h"
#include "inventory/host_spec.h"

namespace clusterctl::inventory {
namespace {

// Adds each word before a colon or an equals sign, which includes all variables of any form.
void add_assigned_words(const std::string& text, std::set<std::string>& out) {
  constexpr std::string_view kInName =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  for (size_t begin = text.find_first_of(kInName); begin != std::string::npos;) {
    const size_t end = text.find_first_not_of(kInName, begin);
    const size_t next = text.find_first_not_of("'\" \t", end);
    if (next != std::string::npos && (text[next] == ':' || text[next] == '='))
      out.insert(text.substr(begin, end - begin));
    begin = text.find_first_of(kInName, end);
  }
}

void find_encrypted(Json& value, std::vector<Json*>& out) {
  if (marked_value(value, kVaultMark)) return out.push_back(&value);
  if (!value.is_structured()) return;
  for (Json& item : value) find_encrypted(item, out);
}

}  // namespace

Result<std::set<std::string>> decrypt_files(const std::vector<SurveyedFile*>& files,
                                            AnsibleRuns& ansible) {
  std::set<std::string> names;
  if (files.empty()) return names;
  Json questions = Json::array();
  for (const SurveyedFile* file : files) questions.push_back({{"decrypt", file->source.text}});
  const auto answers = ansible.ask({{"questions", std::move(questions)}});
  if (!answers) return fail(answers.error());
  for (size_t i = 0; i < files.size(); ++i) {
    SurveyedFile& file = *files[i];
    if (!(*answers)[i].contains("value")) {
      return fail(Code::kRefused, "vault", shown_path(file.path) + " cannot be decrypted",
                  kVaultPasswordHint);
    }
    file.source.text = plain_text((*answers)[i]["value"]);
    file.source.form = form_of_text(file.source.text);
    look_for_mistakes(file, SyntaxJudge::kAnsible);
    const Json vars = parse_yaml_1_1(file.source.text, "").value_or(Json());
    if (file.owner.empty() || !vars.is_object()) {
      add_assigned_words(file.source.text, names);
    } else {
      for (const auto& [name, value] : vars.items()) names.insert(name);
    }
  }
  return names;
}

void decrypt_values(Values& values, AnsibleRuns& ansible, std::set<std::string>& secret,
                    Findings& findings) {
  struct Uses {
    std::string variable;
    std::vector<Json*> places;
  };
  std::map<Json, Uses> by_text;  // A group's value is decrypted once for all of its hosts.
  values.each([&](const HostValues*, const std::string& name, Json& value) {
    std::vector<Json*> found;
    if (!is_left_out(name)) find_encrypted(value, found);
    if (!found.empty()) secret.insert(name);
    for (Json* place : found) {
      Uses& uses = by_text[place->front()];
      uses.variable = name;
      uses.places.push_back(place);
    }
  });
  if (by_text.empty()) return;
  Json questions = Json::array();
  for (const auto& [text, uses] : by_text) questions.push_back({{"decrypt", text}});
  const auto answers = ansible.ask({{"questions", std::move(questions)}});
  if (!answers) return findings.refuse(answers.error());
  auto answer = answers->begin();
  for (const auto& [text, uses] : by_text) {
    Json plain = (answer++)->value("value", Json());
    if (plain.is_null()) {
      return findings.refuse(
          Fault{"vault",
                one_line(uses.variable) + " is encrypted with ansible-vault, and no password fits",
                kVaultPasswordHint, "", uses.variable, "!vault"});
    }
    mark_unsafe(plain);
    for (Json* place : uses.places) *place = plain;
  }
}

void mark_secrets(Values& values, const std::set<std::string>& secret, RoleVariables& roles,
                  Findings& findings) {
  std::set<std::string> readable;
  values.each([&](const HostValues*, const std::string& name, Json& value) {
    if (!secret.contains(name) || is_left_out(name) || roles.is_secret(name)) return;
    if (value.is_null() || marked_value(value, "secret")) return;
    const RoleVariable* declared = roles.find(name);
    if (is_spec_variable(name) || name.starts_with("ansible_") || (declared && declared->planned)) {
      readable.insert(name);
    } else {
      value = Json{{kSecretMark, std::move(value)}};
    }
  });
  if (readable.empty()) return;
  findings.note(std::format(
      "the controller must read these values and shows them, although they come from secrets: {}",
      join({readable.begin(), readable.end()}, ", ")));
}

}  // namespace clusterctl::inventory
