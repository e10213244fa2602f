#include "inventory/template_names.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/value_marks.h"

namespace clusterctl::inventory {
namespace {

bool is_in_variable_name(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

void add_mentions_of_text(const std::string& text, TemplateNames::Reach& out) {
  bool inside = false;
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view pair = std::string_view(text).substr(i, 2);
    if (!inside) {
      inside = pair == "{{" || pair == "{%";
    } else if (is_in_variable_name(text[i])) {
      const size_t begin = i;
      while (i + 1 < text.size() && is_in_variable_name(text[i + 1])) ++i;
      const std::string word = text.substr(begin, i + 1 - begin);
      out.words.insert(word);
      if (quote == 0 && text[begin - 1] != '.') out.variables.insert(word);
    } else if (quote != 0) {
      if (text[i] == quote) quote = 0;
      if (text[i] == '\\') ++i;
    } else if (text[i] == '\'' || text[i] == '"') {
      quote = text[i];
    } else {
      inside = pair != "}}" && pair != "%}";
    }
  }
}

void add_mentions(const Json& value, TemplateNames::Reach& out) {
  if (value.is_string()) add_mentions_of_text(value.get_ref<const std::string&>(), out);
  if (!value.is_structured() || marked_value(value, kUnsafeMark)) return;
  for (const Json& item : value) add_mentions(item, out);
}

}  // namespace

bool is_template(const std::string& text) {
  const size_t open = text.find("{{");
  if (open == std::string::npos) return text.contains("{%");
  const size_t first = text.find_first_not_of(' ', open + 2);
  return first == std::string::npos || text[first] != '.';
}

bool holds_template(const Json& value) {
  if (value.is_string()) return is_template(value.get_ref<const std::string&>());
  return value.is_structured() && !marked_value(value, kUnsafeMark) &&
         std::any_of(value.begin(), value.end(), holds_template);
}

TemplateNames::TemplateNames(Values& values) {
  values.each([this](const HostValues*, const std::string& name, const Json& value) {
    defined_.insert(name);
    if (holds_template(value)) add_mentions(value, direct_[name]);
  });
}

const TemplateNames::Reach& TemplateNames::reach(const std::string& name) {
  const auto [it, fresh] = reach_.try_emplace(name);
  Reach& out = it->second;
  std::vector<std::string> todo;
  if (fresh) todo.push_back(name);
  for (size_t i = 0; i < todo.size(); ++i) {
    const auto direct = direct_.find(todo[i]);
    if (direct == direct_.end()) continue;
    out.variables.insert(direct->second.variables.begin(), direct->second.variables.end());
    for (const std::string& word : direct->second.words) {
      if (out.words.insert(word).second) todo.push_back(word);
    }
  }
  return out;
}

}  // namespace clusterctl::inventory
