#include "api/hidden_variables.h"

#include "access/hidden_value.h"
#include "base/strings.h"

namespace clusterctl::api {
namespace {

// Inside a JSON string the quote would be escaped, so this can only be the end of a key.
constexpr std::string_view kVarsOpening = R"(vars":{")";

// Returns the length of the object with which the text begins, or all if it does not end.
size_t length_of_object(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') in_string = !in_string;
    if (in_string && text[i] == '\\') ++i;
    if (in_string) continue;
    if (text[i] == '{') ++depth;
    if (text[i] == '}' && --depth == 0) return i + 1;
  }
  return text.size();
}

class HidingStream final : public http::StreamSource {
 public:
  explicit HidingStream(std::unique_ptr<http::StreamSource> inner) : inner_(std::move(inner)) {}

  void start(std::function<void()> wake) override { inner_->start(std::move(wake)); }
  // Each step holds whole documents.
  http::StreamStep next() override {
    http::StreamStep step = inner_->next();
    if (step.shared && step.shared->contains(kVarsOpening))
      step.text = *std::exchange(step.shared, nullptr);
    step.text = with_hidden_variables(step.text);
    return step;
  }

 private:
  const std::unique_ptr<http::StreamSource> inner_;
};

}  // namespace

std::string with_hidden_variables(std::string_view text) {
  std::string out;
  for (size_t at = 0; (at = text.find(kVarsOpening)) != std::string_view::npos;) {
    const bool is_key = at > 0 && (text[at - 1] == '"' || text[at - 1] == '_');
    const size_t object = at + kVarsOpening.find('{');
    out += text.substr(0, object);
    text.remove_prefix(object);
    if (!is_key) continue;
    const size_t length = length_of_object(text);
    Json vars = parse_json_object(text.substr(0, length), "variables").value_or(Json::object());
    for (Json& value : vars) value = access::kHiddenValue;
    out += escape_controls(dump_json(vars));
    text.remove_prefix(length);
  }
  return out += text;
}

void hide_variables(Response& response) {
  if (response.stream) {
    response.stream = std::make_unique<HidingStream>(std::move(response.stream));
    return;
  }
  const std::string& text = response.shared ? *response.shared : response.body;
  if (!text.contains(kVarsOpening)) return;
  response.body = with_hidden_variables(text);
  response.shared = nullptr;
  response.gzipped = nullptr;
}

}  // namespace clusterctl::api
