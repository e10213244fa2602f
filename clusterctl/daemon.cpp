#include "daemon.h"

#include "installation.h"

namespace clusterctl {

Status Daemon::start() {
  const fs::path& state_dir = setup_.config.state_dir;
  if (auto ok = make_dirs(state_dir, 0700); !ok) return ok;
  if (auto ok = check_state_dir(state_dir); !ok) return ok;
  auto store = store::open_sqlite_store(state_dir / "clusterctl.db");
  if (!store) return fail(store.error());
  if (auto ok = setup_.open(); !ok) return ok;
  leader_ = std::make_unique<Leader>(setup_, std::move(*store));
  return leader_->start();
}

}  // namespace clusterctl
