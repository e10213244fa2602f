#include "api/node_json_cache.h"

#include <algorithm>

#include "base/json.h"
#include "http/gzip.h"

namespace clusterctl::api {

http::SharedText NodeJsonCache::all(const std::shared_ptr<const fleet::Snapshot>& fleet) {
  const MutexLock lock(mutex_);
  if (fleet == fleet_) return all_;
  std::erase_if(known_, [&](const auto& entry) { return !fleet->nodes.count(entry.first); });
  all_ = join(*fleet, fleet->sorted(), "");
  fleet_ = fleet;
  return all_;
}

http::SharedText NodeJsonCache::list(const fleet::Snapshot& fleet,
                                     const std::vector<const fleet::Node*>& nodes,
                                     const std::string& next) {
  const MutexLock lock(mutex_);
  return join(fleet, nodes, next);
}

http::SharedText NodeJsonCache::gzipped(const http::SharedText& text) {
  const MutexLock lock(gzip_mutex_);
  if (!plain_ || (text != plain_ && *text != *plain_)) gzipped_ = http::gzip(*text);
  plain_ = text;
  return gzipped_;
}

http::SharedText NodeJsonCache::join(const fleet::Snapshot& fleet,
                                     const std::vector<const fleet::Node*>& nodes,
                                     const std::string& next) {
  std::vector<const std::string*> texts;
  texts.reserve(nodes.size());
  size_t size = next.size() + 64;
  for (const fleet::Node* node : nodes) {
    texts.push_back(&text_of(fleet, *node));
    size += texts.back()->size() + 1;
  }
  auto out = std::make_shared<std::string>();
  out->reserve(size);
  *out += next.empty() ? "{\"nodes\":[" : "{\"next\":" + dump_json(next) + ",\"nodes\":[";
  for (size_t i = 0; i < texts.size(); ++i) {
    if (i > 0) *out += ',';
    *out += *texts[i];
  }
  *out += "]}\n";
  return out;
}

// Compares nodes, not versions: a probe changes a node's JSON without changing its version.
const std::string& NodeJsonCache::text_of(const fleet::Snapshot& fleet, const fleet::Node& node) {
  Known& known = known_[node.id];
  if (known.node.get() == &node) return known.text;
  if (!known.node || *known.node != node) known.text = render_(node);
  known.node = fleet.nodes.share(node.id);
  return known.text;
}

}  // namespace clusterctl::api
