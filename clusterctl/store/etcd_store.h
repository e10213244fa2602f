// The store of a group of controllers, in which only the leader can commit. Any thread.
//
// In etcd, the records lie below "records/". Every commit requires that "leader" is still the key
// that this leader created, and that "last" is as its previous commit left it. It then writes a
// random text to "last", by which it recognizes itself if its answer is lost. "schema" is kSchema.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "store/etcd_client.h"
#include "store/store.h"

namespace clusterctl::store {

inline constexpr std::string_view kLeaderKey = "leader";

struct Fence {
  int64_t epoch = 0;            // the create revision of "leader"
  std::function<bool()> holds;  // whether this leader's deadline is still ahead
};

// Makes all commits fail that earlier stores still have under way, and returns the store. Fails
// with "newer_schema" if a newer clusterctl has led, and with "not_leader".
//
// The store sends a request again until it has an answer or the fence no longer holds. From then
// on, and once etcd shows another leader, every call fails at once with kUnavailable
// ("not_leader"). The commit that met this may or may not have been applied.
Result<std::unique_ptr<Store>> open_etcd_store(std::shared_ptr<EtcdClient> client, Fence fence);

// Fails with "newer_schema" if open_etcd_store would. It lets an old standby leave the lead alone.
Status check_etcd_schema(EtcdClient& client);
// Returns all records at one revision. The caller need not lead.
Result<std::vector<Record>> read_etcd_records(EtcdClient& client);

}  // namespace clusterctl::store
