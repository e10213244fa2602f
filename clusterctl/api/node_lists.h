// Makes repeated lists of nodes cheap by keeping texts for each selection and ids by name.
// Any thread.
#pragma once

#include <list>
#include <unordered_map>

#include "api/fields.h"
#include "api/node_json_cache.h"

namespace clusterctl::api {

class NodeLists {
 public:
  // Returns all fields of a node, and must depend on nothing else.
  using View = std::function<Json(const fleet::Node&)>;
  explicit NodeLists(View view) : view_(std::move(view)) {}

  std::shared_ptr<NodeJsonCache> texts(const FieldSelection& fields) EXCLUDES(mutex_);
  // Returns each node that has one of these names, once. Only a name that is new or unknown costs a
  // pass over the fleet, and at most one for each snapshot.
  std::vector<const fleet::Node*> named(const std::shared_ptr<const fleet::Snapshot>& fleet,
                                        const std::vector<std::string>& names) EXCLUDES(mutex_);

 private:
  static constexpr size_t kSelections = 8;

  const fleet::Node* look_up(const fleet::Snapshot& fleet, const std::string& name) const
      REQUIRES(mutex_);

  const View view_;
  Mutex mutex_;
  // By the text of the selection, the last used first.
  std::list<std::pair<std::string, std::shared_ptr<NodeJsonCache>>> texts_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, std::string> ids_ GUARDED_BY(mutex_);  // as in indexed_
  std::weak_ptr<const fleet::Snapshot> indexed_ GUARDED_BY(mutex_);
};

}  // namespace clusterctl::api
