// Runs the same work for many items on a bounded number of threads.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <thread>
#include <vector>

namespace clusterctl::discover {

// Calls `work` once with each index below `count`, and returns when all calls have ended.
inline void in_parallel(size_t count, size_t threads, const std::function<void(size_t)>& work) {
  std::atomic<size_t> next = 0;
  std::vector<std::jthread> workers;
  for (size_t i = 0; i < std::min(count, threads); ++i) {
    workers.emplace_back([&] {
      for (size_t index = next++; index < count; index = next++) work(index);
    });
  }
}

}  // namespace clusterctl::discover
