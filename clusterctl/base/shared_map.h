// An ordered map from strings to values whose copies share all entries that they have not changed.
// Entries lie in chunks of at most kChunkSize, so a copy costs one pointer for each chunk. A change
// copies only its own chunk and value, and only while they are shared.
//
// Copies are independent, and different threads may use them. Two rules differ from std::map:
// - After edit(key), an older reference to that value may still show the old one.
// - A mutable reference must not be written through once the map has been copied.
#pragma once

#include <algorithm>
#include <iterator>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterctl {

template <typename Value>
class SharedMap {
 public:
  using value_type = std::pair<const std::string, Value>;
  static constexpr size_t kChunkSize = 128;

  // An iterator stays valid until an entry is added or erased.
  class const_iterator {  // NOLINT(readability-identifier-naming)
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = SharedMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    const_iterator() = default;
    reference operator*() const { return *(*map_->chunks_[chunk_])[entry_]; }
    pointer operator->() const { return &**this; }
    const_iterator& operator++() {
      if (++entry_ == map_->chunks_[chunk_]->size()) *this = {map_, chunk_ + 1, 0};
      return *this;
    }
    const_iterator operator++(int) {
      const const_iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const const_iterator&) const = default;

   private:
    friend class SharedMap;
    const_iterator(const SharedMap* map, size_t chunk, size_t entry)
        : map_(map), chunk_(chunk), entry_(entry) {}

    const SharedMap* map_ = nullptr;
    size_t chunk_ = 0, entry_ = 0;
  };

  const_iterator begin() const { return {this, 0, 0}; }
  const_iterator end() const { return {this, chunks_.size(), 0}; }
  bool empty() const { return chunks_.empty(); }
  size_t size() const {
    size_t entries = 0;
    for (const auto& chunk : chunks_) entries += chunk->size();
    return entries;
  }

  const_iterator lower_bound(std::string_view key) const {
    const auto is_before = [key](const Entry& entry) { return entry->first < key; };
    const auto chunk = std::partition_point(chunks_.begin(), chunks_.end(),
                                            [&](const auto& c) { return is_before(c->back()); });
    if (chunk == chunks_.end()) return end();
    const auto entry = std::partition_point((*chunk)->begin(), (*chunk)->end(), is_before);
    return {this, static_cast<size_t>(chunk - chunks_.begin()),
            static_cast<size_t>(entry - (*chunk)->begin())};
  }
  const_iterator find(std::string_view key) const {
    const const_iterator it = lower_bound(key);
    return it != end() && it->first == key ? it : end();
  }
  size_t count(std::string_view key) const { return find(key) == end() ? 0 : 1; }
  const Value& at(std::string_view key) const { return existing(key)->second; }
  // Returns a pointer that keeps the current value alive and unchanged.
  std::shared_ptr<const Value> share(std::string_view key) const {
    const const_iterator it = existing(key);
    return {(*chunks_[it.chunk_])[it.entry_], &it->second};
  }

  // Returns the value of an existing key for changing it.
  Value& edit(std::string_view key) { return own(slot(existing(key))).second; }

  // Adds or replaces an entry.
  Value& put(std::string key, Value value) {
    const const_iterator it = lower_bound(key);
    const bool replaces = it != end() && it->first == key;
    if (replaces && !is_shared(slot(it))) return slot(it)->second = std::move(value);
    auto entry = std::make_shared<value_type>(std::move(key), std::move(value));
    Value& stored = entry->second;
    if (replaces) {
      slot(it) = std::move(entry);
    } else {
      insert(it, std::move(entry));
    }
    return stored;
  }

  void erase(std::string_view key) {
    const const_iterator it = find(key);
    if (it == end()) return;
    Chunk& chunk = own(chunks_[it.chunk_]);
    chunk.erase(nth(chunk, it.entry_));
    if (chunk.empty()) chunks_.erase(nth(chunks_, it.chunk_));
  }

  bool operator==(const SharedMap& other) const {
    return std::equal(begin(), end(), other.begin(), other.end());
  }

 private:
  using Entry = std::shared_ptr<value_type>;
  using Chunk = std::vector<Entry>;  // sorted by key and never empty

  static auto nth(auto& list, size_t index) {
    return list.begin() + static_cast<std::ptrdiff_t>(index);
  }

  // Dropping the extra pointer synchronises with the threads that dropped theirs earlier, which
  // use_count() alone would not do.
  template <typename T>
  static bool is_shared(const std::shared_ptr<T>& pointer) {
    return std::shared_ptr<T>(pointer).use_count() > 2;
  }
  template <typename T>
  static T& own(std::shared_ptr<T>& pointer) {
    if (is_shared(pointer)) pointer = std::make_shared<T>(*pointer);
    return *pointer;
  }
  Entry& slot(const_iterator it) { return own(chunks_[it.chunk_])[it.entry_]; }

  const_iterator existing(std::string_view key) const {
    const const_iterator it = find(key);
    if (it == end()) throw std::out_of_range("the map has no key " + std::string(key));
    return it;
  }

  void insert(const_iterator before, Entry entry) {
    if (chunks_.empty()) {
      chunks_.push_back(std::make_shared<Chunk>());
    } else if (before == end()) {
      before = {this, chunks_.size() - 1, chunks_.back()->size()};
    }
    Chunk& chunk = own(chunks_[before.chunk_]);
    chunk.insert(nth(chunk, before.entry_), std::move(entry));
    if (chunk.size() <= kChunkSize) return;
    auto upper_half = std::make_shared<Chunk>(nth(chunk, kChunkSize / 2), chunk.end());
    chunk.resize(kChunkSize / 2);
    chunks_.insert(nth(chunks_, before.chunk_ + 1), std::move(upper_half));
  }

  std::vector<std::shared_ptr<Chunk>> chunks_;
};

}  // namespace clusterctl
