// Reads and writes stored JSON from one list of fields. Pure; any thread.
//
// A type lists its fields once, in a function of its own namespace. The function is found by its
// argument, so a private one is `static` and not in an unnamed namespace:
//
//   void convert(JsonFields& f, Lamp& lamp) {
//     f.required("id", lamp.id).not_empty();
//     f.field("colour", lamp.colour).one_of({"blue", "red"});
//   }
//
// An absent field keeps its value, because earlier releases did not write it, and an unknown one is
// ignored. Any other mismatch is damage; only an optional may be null. No error quotes a value.
// The function must change its object only while f.reading(), since other threads share what is
// written.
#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"

namespace clusterctl {

class JsonFields;
using FieldList = std::function<void(JsonFields&)>;

// A record has "v" and the internal fields. A view has neither, and is what the API shows.
Json write_record(const FieldList& list);
Json write_view(const FieldList& list);
// Fails with kInternal "damaged" and names the first wrong field, or with "newer_schema".
Status read_record(const Json& record, const FieldList& list);
Status parse_record(std::string_view text, const FieldList& list);
// Parses a record that is decoded later. Its error has the form of read_record()'s.
Result<Json> parse_record(std::string_view text);

// These turn a fault into the line that an operator reads, with the store's key and the remedy.
std::unexpected<Error> damaged_record(std::string_view key, std::string_view why);
std::unexpected<Error> damaged_record(std::string_view key, const Error& why);

// One place in the JSON that is read or written. It must not outlive the place that it came from.
class JsonFields {
 public:
  bool reading() const { return !pass_->writes; }
  bool is_record() const { return !pass_->is_view; }
  // At most one of these is set. Neither is at a place that the record lacks.
  const Json* in() const { return in_; }
  Json* out() const { return out_; }

  // These convert one field of an object, and return its place for the checks below.
  template <typename T>
  JsonFields field(std::string_view key, T& value) {
    return member(key).holds(value);
  }
  template <typename T>
  JsonFields required(std::string_view key, T& value) {
    return member(key).must_exist().holds(value);
  }
  template <typename T>
  JsonFields field_if(bool written, std::string_view key, T& value) {
    return member_if(written, key).holds(value);
  }
  // The field is not written if it is empty, unset, false or zero, and so is never null.
  template <typename T>
  JsonFields unless_empty(std::string_view key, T& value) {
    bool written = false;
    if constexpr (requires { value.empty(); })
      written = !value.empty();
    else
      written = static_cast<bool>(value);
    JsonFields place = field_if(written, key, value);
    if (place.in_ && place.in_->is_null()) place.note("is null");
    return place;
  }
  // Converts the first entries of a list.
  template <typename... T>
  void row(T&... values) {
    size_t index = 0;
    (item(index++).must_exist().holds(values), ...);
  }
  // Converts an enum. `words` is in the order of its values.
  template <typename Enum, typename Words>
  void word(Enum& value, const Words& words) {
    if (out_) *out_ = words.at(static_cast<size_t>(value));
    if (in_) value = static_cast<Enum>(index_among({words.begin(), words.end()}));
  }
  // Converts each entry of a list with `one`.
  template <typename List, typename One>
  void each(List& list, One one) {
    using Entry = typename List::value_type;
    if (out_) *out_ = Json::array();
    for (size_t i = 0; out_ && i < list.size(); ++i) {
      JsonFields place = item(i);
      one(place, const_cast<Entry&>(std::as_const(list)[i]));
    }
    if (!in_ || !must_be(in_->is_array(), "a list")) return;
    list = List();
    for (size_t i = 0; i < in_->size(); ++i) {
      JsonFields place = item(i);
      Entry entry{};
      one(place, entry);
      list.push_back(std::move(entry));
    }
  }

  // These lead to the places inside this one.
  JsonFields member(std::string_view key) { return member_if(true, key); }
  JsonFields member_if(bool written, std::string_view key);
  JsonFields item(size_t index);
  template <typename T>
  JsonFields& holds(T& value) {
    if (in_ || out_) convert(*this, value);
    return *this;
  }

  // These check what was read. They do nothing while writing, or if the place is absent.
  bool must_be(bool fits, std::string_view what);
  JsonFields& must_exist();
  void not_empty();
  void is_object();
  void one_of(const std::vector<std::string_view>& words) { (void)index_among(words); }
  void at_least(int64_t least);
  // Records damage here. `fault` follows the name of the field, as "is empty" does.
  void note(std::string_view fault);

  // From here on, times are milliseconds since 1970 instead of text.
  void use_numbers_for_times() { numeric_times_ = true; }
  bool has_numeric_times() const { return numeric_times_; }

 private:
  friend Json write_record(const FieldList& list);
  friend Json write_view(const FieldList& list);
  friend Status read_record(const Json& record, const FieldList& list);

  struct Pass {
    bool writes = false, is_view = false;
    std::string fault = {};  // the first one
  };
  JsonFields(Pass& pass, const Json* in, Json* out) : pass_(&pass), in_(in), out_(out) {}
  JsonFields inner() const;
  size_t index_among(const std::vector<std::string_view>& words);
  std::string path() const;

  Pass* pass_;
  const Json* in_;
  Json* out_;
  const JsonFields* parent_ = nullptr;
  std::string_view key_;
  std::optional<size_t> index_;
  bool numeric_times_ = false;
};

void convert(JsonFields& f, std::string& text);
void convert(JsonFields& f, bool& flag);
void convert(JsonFields& f, Time& time);
void convert(JsonFields& f, Json& anything);
void convert(JsonFields& f, std::vector<std::string>& texts);
void convert(JsonFields& f, std::set<std::string>& texts);

template <std::integral T>
void convert(JsonFields& f, T& number) {
  if (f.out()) *f.out() = number;
  const Json* in = f.in();
  if (!in || !f.must_be(in->is_number_integer(), "a whole number")) return;
  const bool fits = in->is_number_unsigned() ? std::in_range<T>(in->get<uint64_t>())
                                             : std::in_range<T>(in->get<int64_t>());
  if (f.must_be(fits, "a number within its range")) number = in->get<T>();
}

template <typename Count, typename Unit>
void convert(JsonFields& f, std::chrono::duration<Count, Unit>& duration) {
  Count count = duration.count();
  convert(f, count);
  if (f.reading()) duration = std::chrono::duration<Count, Unit>(count);
}

template <typename T>
void convert(JsonFields& f, std::optional<T>& value) {
  if (f.in()) value = f.in()->is_null() ? std::nullopt : std::make_optional<T>();
  if (value) convert(f, *value);
}

template <typename T>
void convert(JsonFields& f, std::vector<T>& list) {
  f.each(list, [](JsonFields& place, T& entry) { convert(place, entry); });
}

template <typename T>
void convert(JsonFields& f, std::map<std::string, T>& map) {
  if (f.out()) {
    *f.out() = Json::object();
    for (auto& [key, value] : map) f.field(key, value);
  } else if (f.must_be(f.in()->is_object(), "an object")) {
    for (auto it = f.in()->begin(); it != f.in()->end(); ++it) f.field(it.key(), map[it.key()]);
  }
}

// These write and read a type that has convert().
template <typename T>
Json encode_record(const T& value) {
  return write_record([&](JsonFields& f) { convert(f, const_cast<T&>(value)); });
}
template <typename T>
Json encode_view(const T& value) {
  return write_view([&](JsonFields& f) { convert(f, const_cast<T&>(value)); });
}
template <typename T>
Result<T> decode_record(const Json& record) {
  T value{};
  if (auto read = read_record(record, [&](JsonFields& f) { convert(f, value); }); !read)
    return fail(read.error());
  return value;
}

}  // namespace clusterctl
