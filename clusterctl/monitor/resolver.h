// A non-blocking, caching resolver of host names. Any thread.
// A background thread does the lookups. An entry expires after a minute, but is served until the
// new answer arrives.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clusterctl::monitor {

class Resolver {
 public:
  using Addresses = std::vector<std::string>;  // IP addresses, each once

  // The resolver's thread calls `ready` after each lookup. `look_up` returns every address of a
  // name and defaults to the system's resolver.
  explicit Resolver(std::function<void()> ready,
                    std::function<Addresses(const std::string&)> look_up = {});
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // Returns the name's addresses, possibly none. Returns nullopt while the first lookup is pending;
  // ask again after `ready`.
  std::optional<Addresses> find(const std::string& name);

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

}  // namespace clusterctl::monitor
