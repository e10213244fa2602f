#include "ucp/accounts.h"

namespace ucp {
namespace {

template <typename Use>
void on_each_store(const ddc::Engine& manager, const ProxyAccess& access, const Use& use) {
  constexpr int kSeconds = 20;
  for (const Node& node : nodes_of(manager)) {
    try {
      if (node.manager && node.ready) use(engine_at(node.address, access, kSeconds));
    } catch (const std::exception& problem) {
      ddc::debug(problem.what());
    }
  }
}

}  // namespace

Accounts read_accounts(const ddc::Engine& manager, const ProxyAccess& access) {
  Accounts all;
  on_each_store(manager, access, [&](const ddc::Engine& engine) {
    const std::string text =
        ddc::find_data(engine.read_files("ucp-auth-store", "/state"), kAccountsFile);
    if (!text.empty()) all.merge(ddc::Json::parse(text).get<Accounts>());
  });
  return all;
}

void write_accounts(const ddc::Engine& manager, const ProxyAccess& access,
                    const Accounts& accounts) {
  on_each_store(manager, access, [&](const ddc::Engine& engine) {
    engine.write_files("ucp-auth-store", "/state", {{kAccountsFile, ddc::Json(accounts).dump()}});
  });
}

}  // namespace ucp
