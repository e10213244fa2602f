// Makes a test the leader of an etcd, without a lease. One thread.
#pragma once

#include <gtest/gtest.h>

#include "store/etcd_store.h"

namespace clusterctl::store {

inline Fence take_the_lead(EtcdClient& client) {
  EXPECT_TRUE(client.remove(kLeaderKey));
  EXPECT_TRUE(client.put(kLeaderKey, "tester"));
  return {client.get(kLeaderKey).value()->created, [] { return true; }};
}

}  // namespace clusterctl::store
