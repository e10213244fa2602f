// A standard container whose copies share their content until one of them changes it.
// Copies are independent, and different threads may use them. A mutable reference must not be
// written through once the container has been copied.
#pragma once

#include <initializer_list>
#include <memory>
#include <utility>

namespace clusterctl {

template <typename Container>
class SharedValue {
 public:
  using value_type = typename Container::value_type;
  using const_iterator = typename Container::const_iterator;

  SharedValue() = default;
  // NOLINTNEXTLINE(google-explicit-constructor)
  SharedValue(Container content) : content_(std::make_shared<Container>(std::move(content))) {}
  SharedValue(std::initializer_list<value_type> entries) : SharedValue(Container(entries)) {}

  const Container& get() const {
    static const Container kEmpty;
    return content_ ? *content_ : kEmpty;
  }
  operator const Container&() const { return get(); }  // NOLINT(google-explicit-constructor)
  Container& edit() {
    // Dropping the extra pointer synchronises with the threads that dropped theirs earlier.
    if (!content_ || std::shared_ptr<Container>(content_).use_count() > 2)
      content_ = std::make_shared<Container>(get());
    return *content_;
  }

  const_iterator begin() const { return get().begin(); }
  const_iterator end() const { return get().end(); }
  bool empty() const { return get().empty(); }
  size_t size() const { return get().size(); }
  const_iterator find(const auto& key) const { return get().find(key); }
  size_t count(const auto& key) const { return get().count(key); }
  bool contains(const auto& key) const { return get().contains(key); }
  const auto& at(const auto& key) const { return get().at(key); }
  const auto& operator[](const auto& key) const { return get()[key]; }
  auto& operator[](const auto& key) { return edit()[key]; }
  void push_back(value_type entry) { edit().push_back(std::move(entry)); }
  void clear() { content_.reset(); }

  bool operator==(const SharedValue& other) const {
    return content_ == other.content_ || get() == other.get();
  }

 private:
  std::shared_ptr<Container> content_;
};

}  // namespace clusterctl
