#include "base/json_fields.h"

#include <algorithm>
#include <format>

#include "base/strings.h"
#include "base/time.h"

namespace clusterctl {
namespace {

constexpr int kRecordVersion = 1, kMaxRecordDepth = 72;
constexpr size_t kMaxShownKeyBytes = 200;

std::string shown_in_fault(std::string_view key) {
  return truncate_utf8(one_line(key), kMaxShownKeyBytes);
}

}  // namespace

Json write_record(const FieldList& list) {
  JsonFields::Pass pass{.writes = true};
  Json out{{"v", kRecordVersion}};
  JsonFields top(pass, nullptr, &out);
  list(top);
  return out;
}

Json write_view(const FieldList& list) {
  JsonFields::Pass pass{.writes = true, .is_view = true};
  Json out;
  JsonFields top(pass, nullptr, &out);
  list(top);
  return out;
}

Status read_record(const Json& record, const FieldList& list) {
  JsonFields::Pass pass;
  JsonFields top(pass, &record, nullptr);
  int version = kRecordVersion;
  top.field("v", version).at_least(1);
  if (version > kRecordVersion) {
    return fail(Code::kInternal, "newer_schema",
                std::format("it was written by a newer clusterctl (v{})", version),
                "run that version, or restore the copy from before its first start");
  }
  list(top);
  if (pass.fault.empty()) return {};
  return fail(Code::kInternal, "damaged", std::move(pass.fault));
}

// The parser's own message is left out, because it may quote a secret.
Result<Json> parse_record(std::string_view text) {
  auto record = parse_json(text, "it", kMaxRecordDepth);
  if (record) return record;
  return fail(Code::kInternal, "damaged", "it is not valid JSON");
}

Status parse_record(std::string_view text, const FieldList& list) {
  const auto record = parse_record(text);
  return record ? read_record(*record, list) : fail(record.error());
}

std::unexpected<Error> damaged_record(std::string_view key, std::string_view why) {
  return fail(Code::kInternal, "damaged",
              std::format("the record {} is damaged: {}", shown_in_fault(key), why),
              "restore a backup, or correct the record; docs/troubleshooting.md, "
              "\"A damaged record\", has the steps");
}

std::unexpected<Error> damaged_record(std::string_view key, const Error& why) {
  if (why.reason != "newer_schema") return damaged_record(key, why.message);
  return fail(why.code, why.reason,
              std::format("the record {} cannot be read: {}", shown_in_fault(key), why.message),
              why.hint);
}

JsonFields JsonFields::inner() const {
  JsonFields out(*pass_, nullptr, nullptr);
  out.parent_ = this;
  out.numeric_times_ = numeric_times_;
  return out;
}

JsonFields JsonFields::member_if(bool written, std::string_view key) {
  JsonFields place = inner();
  place.key_ = key;
  if (out_ && written) place.out_ = &(*out_)[std::string(key)];
  if (in_ && must_be(in_->is_object(), "an object")) {
    if (const auto found = in_->find(key); found != in_->end()) place.in_ = &*found;
  }
  return place;
}

JsonFields JsonFields::item(size_t index) {
  JsonFields place = inner();
  place.index_ = index;
  if (out_) place.out_ = &(*out_)[index];
  if (in_ && must_be(in_->is_array(), "a list") && index < in_->size()) place.in_ = &(*in_)[index];
  return place;
}

std::string JsonFields::path() const {
  if (!parent_) return "";
  const std::string before = parent_->path();
  if (index_) return std::format("{}[{}]", before, *index_);
  return before + (before.empty() ? "" : ".") + shown_in_fault(key_);
}

void JsonFields::note(std::string_view fault) {
  if (!pass_->fault.empty()) return;
  pass_->fault = std::format("{} {}", parent_ ? '"' + path() + '"' : "it", fault);
}

bool JsonFields::must_be(bool fits, std::string_view what) {
  if (in_ && !fits) note(std::format("must be {}", what));
  return fits;
}

JsonFields& JsonFields::must_exist() {
  if (parent_ && parent_->in_ && !in_) note("is missing");
  return *this;
}

void JsonFields::not_empty() {
  if (in_ && in_->is_string() && in_->get_ref<const std::string&>().empty()) note("is empty");
}

void JsonFields::is_object() {
  if (in_) must_be(in_->is_object(), "an object");
}

void JsonFields::at_least(int64_t least) {
  if (!in_ || !in_->is_number_integer() || in_->get<double>() >= static_cast<double>(least)) return;
  note(std::format("must be at least {}", least));
}

size_t JsonFields::index_among(const std::vector<std::string_view>& words) {
  if (!in_) return 0;
  const auto found =
      in_->is_string() ? std::ranges::find(words, in_->get_ref<const std::string&>()) : words.end();
  if (found != words.end()) return static_cast<size_t>(found - words.begin());
  std::vector<std::string> quoted;
  for (const std::string_view known : words) quoted.push_back(std::format("\"{}\"", known));
  note("must be one of " + join(quoted, ", "));
  return 0;
}

void convert(JsonFields& f, std::string& text) {
  if (f.out()) *f.out() = text;
  if (f.in() && f.must_be(f.in()->is_string(), "a string")) text = f.in()->get<std::string>();
}

void convert(JsonFields& f, bool& flag) {
  if (f.out()) *f.out() = flag;
  if (f.in() && f.must_be(f.in()->is_boolean(), "true or false")) flag = f.in()->get<bool>();
}

void convert(JsonFields& f, Time& time) {
  if (f.has_numeric_times()) {
    std::chrono::milliseconds count = time.time_since_epoch();
    convert(f, count);
    if (f.reading()) time = Time(count);
  } else if (f.out()) {
    *f.out() = format_time(time);
  } else {
    const auto parsed = parse_time(f.in()->is_string() ? f.in()->get<std::string>() : "");
    if (f.must_be(parsed.has_value(), "a time")) time = *parsed;
  }
}

void convert(JsonFields& f, Json& anything) {
  if (f.out()) *f.out() = anything;
  if (f.in()) anything = *f.in();
}

void convert(JsonFields& f, std::vector<std::string>& texts) {
  f.each(texts, [](JsonFields& place, std::string& text) { convert(place, text); });
}

void convert(JsonFields& f, std::set<std::string>& texts) {
  std::vector<std::string> list(texts.begin(), texts.end());
  convert(f, list);
  if (f.reading()) texts = std::set(list.begin(), list.end());
}

}  // namespace clusterctl
