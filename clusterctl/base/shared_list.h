// A list whose copies share all entries that they have not changed.
// A copy costs one pointer for each kPageSize entries. Copies are independent, and different
// threads may use them.
//
// Iterators only read. edit() opens an entry: the list gets a version of its own, which may be
// written through at any time, because each later copy of the list duplicates it. An older
// reference goes on showing the former version. close() ends all those references.
#pragma once

#include <functional>
#include <initializer_list>
#include <iterator>
#include <map>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

namespace clusterctl {

template <typename T>
class SharedList {
 public:
  using value_type = T;
  static constexpr size_t kPageSize = 64;

  class const_iterator {  // NOLINT(readability-identifier-naming)
   public:
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = T;
    using difference_type = std::ptrdiff_t;
    using pointer = const T*;
    using reference = const T&;

    const_iterator() = default;
    const_iterator(const SharedList* list, size_t index) : list_(list), index_(index) {}
    size_t index() const { return index_; }
    reference operator*() const { return *list_->entry(index_); }
    pointer operator->() const { return &**this; }
    const_iterator& operator++() { return *this = {list_, index_ + 1}; }
    const_iterator& operator--() { return *this = {list_, index_ - 1}; }
    const_iterator operator++(int) { return {list_, index_++}; }
    const_iterator operator--(int) { return {list_, index_--}; }
    bool operator==(const const_iterator&) const = default;

   private:
    const SharedList* list_ = nullptr;
    size_t index_ = 0;
  };

  SharedList() = default;
  SharedList(std::vector<T> entries) {  // NOLINT(google-explicit-constructor)
    for (T& one : entries) push_back(std::move(one));
  }
  SharedList(std::initializer_list<T> entries) : SharedList(std::vector<T>(entries)) {}
  SharedList(const SharedList& other) : pages_(other.pages_) {
    for (const auto& [index, former] : other.open_) slot(index) = std::make_shared<T>(other[index]);
  }
  SharedList(SharedList&&) noexcept = default;
  SharedList& operator=(const SharedList& other) {
    if (this != &other) *this = SharedList(other);
    return *this;
  }
  SharedList& operator=(SharedList&&) noexcept = default;
  ~SharedList() = default;

  bool empty() const { return pages_.empty(); }
  size_t size() const {
    return empty() ? 0 : (pages_.size() - 1) * kPageSize + pages_.back()->size();
  }
  const_iterator begin() const { return {this, 0}; }
  const_iterator end() const { return {this, size()}; }
  auto rbegin() const { return std::make_reverse_iterator(end()); }
  auto rend() const { return std::make_reverse_iterator(begin()); }
  const T& operator[](size_t index) const { return *entry(index); }
  const T& at(size_t index) const {
    if (index >= size()) throw std::out_of_range("the list has no such entry");
    return *entry(index);
  }
  const T& front() const { return at(0); }
  const T& back() const { return at(size() - 1); }

  T& edit(size_t index) {
    if (open_.try_emplace(index, entry(index)).second) {
      auto own = std::make_shared<T>(*entry(index));
      slot(index) = std::move(own);
    }
    return *entry(index);
  }
  T& operator[](size_t index) { return edit(index); }
  std::vector<std::reference_wrapper<T>> edit_all() {
    std::vector<std::reference_wrapper<T>> out;
    out.reserve(size());
    for (size_t i = 0; i < size(); ++i) out.emplace_back(edit(i));
    return out;
  }
  void close() { open_.clear(); }

  void push_back(T value) {
    if (size() % kPageSize == 0) pages_.push_back(std::make_shared<Page>());
    own_page(pages_.size() - 1).push_back(std::make_shared<T>(std::move(value)));
  }
  T& emplace_back() {
    push_back(T());
    return edit(size() - 1);
  }
  // References to the other entries stay valid.
  void insert(size_t index, T value) {
    push_back(std::move(value));
    for (size_t i = size() - 1; i > index; --i) {
      Entry& later = slot(i);
      std::swap(later, slot(i - 1));
      if (auto moved = open_.extract(i - 1)) open_.emplace(i, std::move(moved.mapped()));
    }
  }
  // Removes the entries from `index` on, and returns them.
  std::vector<T> cut(size_t index) {
    std::vector<T> out(const_iterator(this, index), end());
    pages_.resize((index + kPageSize - 1) / kPageSize);
    if (index % kPageSize != 0) own_page(pages_.size() - 1).resize(index % kPageSize);
    open_.erase(open_.lower_bound(index), open_.end());
    return out;
  }
  void clear() { *this = SharedList(); }

  // Returns the indices of the entries that `other` does not share. All others are equal.
  std::vector<size_t> unshared_with(const SharedList& other) const {
    std::vector<size_t> out;
    for (size_t page = 0; page < pages_.size(); ++page) {
      if (page < other.pages_.size() && pages_[page] == other.pages_[page]) continue;
      for (size_t i = page * kPageSize; i < page * kPageSize + pages_[page]->size(); ++i) {
        if (i >= other.size() || entry(i) != other.entry(i)) out.push_back(i);
      }
    }
    return out;
  }

 private:
  using Entry = std::shared_ptr<T>;
  using Page = std::vector<Entry>;  // All but the last are full, and none is empty.

  const Entry& entry(size_t index) const { return (*pages_[index / kPageSize])[index % kPageSize]; }
  Entry& slot(size_t index) { return own_page(index / kPageSize)[index % kPageSize]; }
  Page& own_page(size_t number) {
    std::shared_ptr<Page>& page = pages_[number];
    // Dropping the extra pointer synchronises with the threads that dropped theirs earlier.
    if (std::shared_ptr<Page>(page).use_count() > 2) page = std::make_shared<Page>(*page);
    return *page;
  }

  std::vector<std::shared_ptr<Page>> pages_;
  std::map<size_t, Entry> open_;  // the former version of each open entry
};

}  // namespace clusterctl
