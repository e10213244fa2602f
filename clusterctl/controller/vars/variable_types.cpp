#include "controller/vars/variable_types.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <format>

#include "access/hidden_value.h"
#include "base/names.h"
#include "base/numbers.h"
#include "base/strings.h"
#include "base/value_marks.h"
#include "controller/vars/own_files.h"

namespace clusterctl::controller {
namespace {

bool is_reference(const Json& value) {
  return value.is_object() && value.size() == 1 && value.contains("secret") &&
         value["secret"].is_string();
}

// The operator's templates are never evaluated, so a string is a number only if it parses as one.
template <typename Number>
bool reads_as(const Json& value) {
  if (!value.is_string()) return false;
  const std::string& text = value.get_ref<const std::string&>();
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && !text.empty();
}

struct TypeRow {
  std::string_view type;
  bool (*fits)(const Json& value);
  std::string_view words, hint;
};

// An integer converts to a string without loss, but 20.10 has already become 20.1.
bool fits_text(const Json& value) {
  return value.is_string() || value.is_number_integer();
}

constexpr std::array kTypes{
    TypeRow{"str", fits_text, "a string", "quote it"},
    TypeRow{"path", [](const Json& v) { return v.is_string(); }, "a path", "quote it"},
    TypeRow{"int", [](const Json& v) { return v.is_number_integer() || reads_as<int64_t>(v); },
            "a whole number", "for example 5, without a unit"},
    TypeRow{"float", [](const Json& v) { return v.is_number() || reads_as<double>(v); }, "a number",
            "for example 1.5"},
    TypeRow{"bool", [](const Json& v) { return v.is_boolean(); }, "true or false",
            "without quotes"},
    TypeRow{"list", [](const Json& v) { return v.is_array(); }, "a list", "for example [\"a\"]"},
    TypeRow{"dict", [](const Json& v) { return v.is_object(); }, "an object",
            "for example {\"a\": \"b\"}"},
};

const TypeRow* row(std::string_view type) {
  const auto it =
      std::find_if(kTypes.begin(), kTypes.end(), [&](const TypeRow& r) { return r.type == type; });
  return it == kTypes.end() ? nullptr : &*it;  // raw, json, bytes …: anything goes
}

std::string_view word_of(const Json& value) {
  if (value.is_string()) return "a string";
  if (value.is_number()) return "a number";
  if (value.is_boolean()) return "true or false";
  return value.is_array() ? "a list" : "an object";
}

Status wrong(std::string_view what, std::string_view name, const TypeRow& wanted,
             const Json& value) {
  // Ansible refuses 5.0 for an int, and a value reaches it as it was given.
  if (const auto whole = whole_number_of(value); whole && wanted.type == "int") {
    return fail(Code::kInvalid, "wrong_type",
                std::format("{}: {} has to be a whole number in plain digits", what, name),
                std::format("write {}", *whole));
  }
  return fail(Code::kInvalid, "wrong_type",
              std::format("{}: {} has to be {}, not {}", what, name, wanted.words, word_of(value)),
              std::string(wanted.hint));
}

Status check_one(std::string_view what, const std::string& name, const Json& value,
                 const VariableType& type) {
  if (const TypeRow* wanted = row(type.type); wanted && !wanted->fits(value))
    return wrong(what, name, *wanted, value);
  if (const TypeRow* inner = row(type.elements); inner && value.is_array()) {
    for (size_t i = 0; i < value.size(); ++i) {
      if (!inner->fits(value[i]) && !is_reference(value[i]))
        return wrong(what, std::format("{}[{}]", name, i), *inner, value[i]);
    }
  }
  if (auto ok = check_not_own(what, name, value, type.not_in); !ok) return ok;
  if (type.is_address && !plain_text(value).empty() && !is_ip(plain_text(value))) {
    // The planner refuses a stored value with the same code.
    const Problem problem{"bad_vip",
                          std::format("{}: {} is \"{}\", which is not an IP address", what, name,
                                      truncate_utf8(one_line(plain_text(value)), 60)),
                          "give a free address such as 10.0.0.100", ""};
    return fail(Error{Code::kRefused, problem.code, problem.message, problem.hint, {problem}});
  }
  if (type.choices.empty()) return {};
  for (const Json& one : value.is_array() ? value : Json::array({value})) {
    const std::string text = plain_text(one);  // 7 becomes "7" on its way to the role
    if (is_reference(one) || std::ranges::contains(type.choices, text)) continue;
    const std::string near = nearest(text, type.choices);
    const std::string message =
        std::format("{}: {} is \"{}\"", what, name, truncate_utf8(one_line(text), 60));
    const std::string hint = (near.empty() ? "" : std::format("did you mean \"{}\"? ", near)) +
                             "one of: " + join(type.choices, ", ");
    if (!type.is_provider) return fail(Code::kInvalid, "bad_value", message, hint);
    // The planner refuses a stored value with the same code.
    return fail(Error{Code::kRefused,
                      "unknown_provider",
                      message,
                      hint,
                      {{"unknown_provider", message, hint, ""}}});
  }
  return {};
}

// Refuses the placeholder that viewers see, so that writing it back cannot replace the real value.
Status check_not_hidden(std::string_view what, const std::string& name, const Json& given) {
  const Json* value = &given;
  for (const char* mark : {kSecretMark, kUnsafeMark}) {
    if (const Json* inside = marked_value(*value, mark)) value = inside;
  }
  if (!value->is_string() || value->get_ref<const std::string&>() != access::kHiddenValue)
    return {};
  return fail(Code::kInvalid, "hidden_value",
              std::format("{}: {} is \"{}\", which only stands for a value that was not shown",
                          what, name, access::kHiddenValue),
              "send the real value, or read it again with a role that may see variables");
}

}  // namespace

VariableType type_of(const Json& option) {
  VariableType out;
  out.type = get_string(option, "type", "str").value_or("raw");
  out.elements = get_string(option, "elements").value_or("");
  out.choices = get_strings(option, "choices").value_or(std::vector<std::string>());
  return out;
}

void add_choices(VariableTypes& types, const std::string& variable,
                 const std::vector<std::string>& words) {
  std::vector<VariableType>& declared = types[variable];
  if (!std::ranges::all_of(declared, [](const VariableType& t) { return t.choices.empty(); }))
    return;
  declared = {{"str", "", words, {}, true}, {"str", "", {""}, {}, true}};
}

Status check_types(const Json& vars, const VariableTypes& types, std::string_view what) {
  if (!vars.is_object()) return {};
  for (const auto& [name, given] : vars.items()) {
    if (auto ok = check_not_hidden(what, name, given); !ok) return ok;
    const auto known = types.find(name);
    if (known == types.end()) continue;
    Json value = given;
    remove_marks(value, kSecretMark);
    if (value.is_null() || is_reference(value)) continue;
    Status first;
    bool fits = false;
    for (const VariableType& type : known->second) {
      const auto ok = check_one(what, name, value, type);
      fits = fits || ok.has_value();
      if (!ok && first) first = ok;
    }
    if (!fits) return first;
  }
  return {};
}

}  // namespace clusterctl::controller
