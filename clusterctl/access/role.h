// A Grant says what a caller was given: its roles, and the nodes that it may change.
// rights.h says what each role may do. Plain values; any thread.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/json.h"

namespace clusterctl::access {

enum class Role : uint8_t { kViewer, kAuditor, kOperator, kEnroller, kBackup, kAdmin };

// Returns the roles' words in the order of the enum.
const std::vector<std::string>& role_words();
// Fails with kInvalid "unknown_role".
Result<Role> role_named(std::string_view word);

// A token has one role. A user of the Unix socket has the roles of all its groups.
class Roles {
 public:
  constexpr Roles(std::initializer_list<Role> roles = {}) {
    for (const Role role : roles) add(role);
  }
  constexpr void add(Role role) { bits_ |= 1U << static_cast<unsigned>(role); }
  constexpr bool has(Role role) const { return shares(Roles{role}); }
  constexpr bool shares(Roles other) const { return (bits_ & other.bits_) != 0; }
  constexpr bool empty() const { return bits_ == 0; }
  std::vector<std::string> words() const;
  // A word that a later version has stored counts as "viewer", so it never gives more.
  static Roles of_words(const std::vector<std::string>& words);
  bool operator==(const Roles&) const = default;

 private:
  unsigned bits_ = 0;
};

// A node is inside a scope if it is no manager and fits both members. Empty members fit all.
struct Scope {
  std::string selector, host_group;

  bool empty() const { return selector.empty() && host_group.empty(); }
  // Returns "rack=a", "service-worker" or "service-worker with rack=a".
  std::string text() const;
  bool operator==(const Scope&) const = default;
};
// Returns null for an empty scope.
Json to_json(const Scope& scope);

struct Grant {
  // A caller without a role has the rights that it had before there were roles.
  Roles roles = {};
  Scope scope = {};

  bool is_limited() const { return !scope.empty() || (!roles.empty() && !roles.has(Role::kAdmin)); }
  // Returns true if it has roles and none of them changes anything.
  bool only_reads() const {
    return !roles.empty() && !roles.shares({Role::kOperator, Role::kEnroller, Role::kAdmin});
  }
  bool operator==(const Grant&) const = default;
};

}  // namespace clusterctl::access
