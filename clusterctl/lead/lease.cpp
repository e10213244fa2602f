#include "lead/lease.h"

#include <fcntl.h>
#include <time.h>

#include <algorithm>
#include <format>

#include "base/log.h"
#include "base/numbers.h"
#include "base/pause.h"
#include "base/process.h"
#include "base/strings.h"
#include "store/etcd_json.h"

namespace clusterctl::lead {
namespace {

namespace etcd = store::etcd;
using std::chrono::milliseconds;
using store::kLeaderKey;

// It is written together with "leader", so its revision is the epoch. It holds the ttl in ms.
constexpr std::string_view kLastLeaseKey = "tenure";

// Unlike the steady clock, this one goes on while the machine is suspended.
milliseconds since_boot() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return milliseconds(now.tv_sec * 1000 + now.tv_nsec / 1'000'000);
}

milliseconds leading_time(milliseconds ttl) {
  return ttl * 2 / 3;
}

// Does not wait for the disk: the file means nothing after a boot, and a renewal must not stall.
Status write_lease_file(const fs::path& state_dir, milliseconds deadline, int64_t epoch) {
  const fs::path file = state_dir / "lease", fresh = state_dir / ".lease.new";
  const Fd fd(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  const std::string line = std::format("{} {} {}\n", boot_id(), deadline.count(), epoch);
  if (!fd.valid() || !write_all(fd.get(), line) || ::rename(fresh.c_str(), file.c_str()) != 0)
    return fail(errno_error("write", file));
  return {};
}

// Returns exactly `count` words, which are empty if the file is missing or damaged.
std::vector<std::string> words_in(const fs::path& file, size_t count) {
  std::vector<std::string> words = split(trim(read_file(file, 256).value_or("")), ' ');
  return words.size() == count ? words : std::vector<std::string>(count);
}

struct SavedLease {
  int64_t id = 0, epoch = 0;
};

SavedLease read_saved_lease(const fs::path& state_dir) {
  const auto words = words_in(state_dir / "leader", 2);
  return {parse_whole_number(words[0]).value_or(0), parse_whole_number(words[1]).value_or(0)};
}

}  // namespace

// One unbroken time of leading.
class Lease::HeldLease {
 public:
  HeldLease(int64_t lease, int64_t created, milliseconds deadline)
      : id(lease), epoch(created), deadline_(deadline) {}

  bool holds() const {
    MutexLock lock(mutex_);
    return since_boot() < deadline_;
  }
  // Fails once the deadline has passed, because a shim may have acted on that.
  bool extend(milliseconds deadline) {
    MutexLock lock(mutex_);
    if (since_boot() >= deadline_) return false;
    deadline_ = deadline;
    return true;
  }
  // Returns false if it was ended before.
  bool end() {
    MutexLock lock(mutex_);
    return std::exchange(deadline_, milliseconds(0)) != milliseconds(0);
  }

  const int64_t id, epoch;

 private:
  mutable Mutex mutex_;
  milliseconds deadline_ GUARDED_BY(mutex_);
};

Lease::Lease(std::shared_ptr<store::EtcdClient> client, std::string name, fs::path state_dir,
             std::chrono::seconds ttl, std::function<void()> on_lost)
    : client_(std::move(client)),
      name_(std::move(name)),
      state_dir_(std::move(state_dir)),
      ttl_(ttl),
      call_limit_(std::min(store::EtcdClient::kShortLimit, ttl_ / 7)),
      on_lost_(std::move(on_lost)),
      renewer_([this](const std::stop_token& stop) { keep_renewing(stop); }) {}

Lease::~Lease() = default;

std::shared_ptr<Lease::HeldLease> Lease::held_lease() const {
  MutexLock lock(mutex_);
  return held_lease_;
}

bool Lease::holds() const {
  const auto now = held_lease();
  return now && now->holds();
}

store::Fence Lease::fence() const {
  const auto now = held_lease();
  return {now ? now->epoch : 0, [now] { return now && now->holds(); }};
}

bool Lease::resume() {
  if (held_lease()) return holds();
  const SavedLease saved = read_saved_lease(state_dir_);
  const auto words = words_in(state_dir_ / "lease", 3);
  if (words[0] != boot_id() || parse_whole_number(words[2]) != saved.epoch) return false;
  const milliseconds deadline(parse_whole_number(words[1]).value_or(0));
  const auto resumed = std::make_shared<HeldLease>(saved.id, saved.epoch, deadline);
  Renewal renewal = Renewal::kTryAgain;
  while ((renewal = renew(*resumed, [&] { return resumed->holds(); })) == Renewal::kTryAgain)
    std::this_thread::sleep_for(ttl_ / 100);
  if (renewal == Renewal::kLost) {
    end(*resumed);
    return false;
  }
  MutexLock lock(mutex_);
  held_lease_ = resumed;
  return true;
}

Result<bool> Lease::acquire() {
  if (holds()) return true;
  if (held_lease()) return false;  // The renewing thread has yet to report the loss.
  auto vacant = is_vacant({});
  if (!vacant || !*vacant) return vacant;
  // A controller that cannot write its deadline must leave the lead to the others.
  if (auto written = write_lease_file(state_dir_, milliseconds(0), 0); !written)
    return fail(written.error());
  auto claimed = claim();
  if (claimed || claimed.error().reason != "no_space") return claimed;
  if (auto done = client_->make_room(); !done) return fail(done.error());
  return claim();
}

// A lease of this controller's own counts as vacant, because claim() revokes it.
Result<bool> Lease::is_vacant(const store::EtcdClient::Wanted& wanted) {
  const milliseconds began = since_boot();
  const Json both =
      etcd::transaction({}, {etcd::get_request(kLeaderKey), etcd::get_request(kLastLeaseKey)});
  const auto answer = client_->call(etcd::kTransactionPath, both, call_limit_, wanted);
  if (!answer) return fail(answer.error());
  const auto leader = etcd::value_in(*answer, kLeaderKey);
  const auto latest = etcd::value_in(*answer, kLastLeaseKey);
  const int64_t epoch = latest ? latest->modified : 0;
  if (epoch != predecessor_.epoch) predecessor_ = {epoch, std::nullopt};
  if (!latest) return !leader;
  const SavedLease own = read_saved_lease(state_dir_);
  if (epoch == own.epoch && (!leader || leader->lease == own.id)) return true;
  const milliseconds its_ttl(parse_whole_number(latest->value).value_or(ttl_.count()));
  if (!leader) {
    if (!predecessor_.over_at) predecessor_.over_at = since_boot() + leading_time(its_ttl);
    return since_boot() >= *predecessor_.over_at;
  }
  // A lease that is seen to run out spares that wait. etcd rounds the rest down to seconds. After a
  // slow answer the member may have been frozen in between, and its figure may be old.
  const auto life = client_->call("/v3/lease/timetolive", {{"ID", std::to_string(leader->lease)}},
                                  call_limit_, wanted);
  if (!life || !life->contains("grantedTTL") || since_boot() - began > its_ttl / 5) return false;
  const std::chrono::seconds rest(etcd::number(*life, "TTL") + 1);
  const bool ran_out = rest <= its_ttl - leading_time(its_ttl);
  predecessor_.over_at = ran_out ? std::optional(began) : std::nullopt;
  return false;
}

Result<bool> Lease::claim() {
  if (const SavedLease own = read_saved_lease(state_dir_); own.id != 0) {
    if (auto revoked = client_->revoke(own.id); !revoked) return fail(revoked.error());
  }
  const milliseconds deadline = since_boot() + leading_time(ttl_);
  const auto id = client_->grant(std::chrono::duration_cast<std::chrono::seconds>(ttl_));
  if (!id) return fail(id.error());
  const Json request = etcd::transaction(
      {etcd::created_at(kLeaderKey, 0), etcd::modified_at(kLastLeaseKey, predecessor_.epoch)},
      {etcd::put_request(kLeaderKey, name_, *id),
       etcd::put_request(kLastLeaseKey, std::to_string(ttl_.count())),
       etcd::get_request(kLeaderKey)},
      {etcd::get_request(kLeaderKey)});
  const auto answer = client_->call(etcd::kTransactionPath, request, call_limit_);
  // The key shows whether it worked, also if the request was sent twice.
  const auto leader = answer ? etcd::value_in(*answer, kLeaderKey) : std::nullopt;
  if (!leader || leader->lease != *id) {
    (void)client_->revoke(*id);
    return answer.transform([](const Json&) { return false; });
  }
  const auto won = std::make_shared<HeldLease>(*id, leader->created, deadline);
  auto written = write_file_atomic(state_dir_ / "leader", std::format("{} {}\n", *id, won->epoch));
  if (written) written = write_lease_file(state_dir_, deadline, won->epoch);
  {
    MutexLock lock(mutex_);
    held_lease_ = won;
  }
  if (written && won->holds()) return true;
  release();
  return written.transform([] { return false; });
}

void Lease::wait_for_vacancy(milliseconds limit, std::stop_token stop) {
  const milliseconds until = since_boot() + limit;
  const auto wanted = [&] { return !stop.stop_requested(); };
  // It pauses first, so that a caller whose acquire() keeps failing does not spin.
  while (pause_for(std::clamp(until - since_boot(), milliseconds(0), ttl_ / 30), stop)) {
    if (is_vacant(wanted).value_or(false) || since_boot() >= until) return;
  }
}

void Lease::release() {
  const auto ending = held_lease();
  bool file_expired = false;
  if (!ending || !end(*ending, &file_expired)) return;
  // If the shims still see the old deadline, the next leader has to wait for it.
  if (file_expired) {
    const Json forget = etcd::transaction({etcd::modified_at(kLastLeaseKey, ending->epoch)},
                                          {etcd::delete_request(kLastLeaseKey)});
    if (!client_->call(etcd::kTransactionPath, forget, call_limit_)) return;
  }
  (void)client_->revoke(ending->id);
}

// Returns false if the lease was ended before.
bool Lease::end(HeldLease& held_lease, bool* file_expired) {
  if (!held_lease.end()) return false;
  MutexLock files(file_mutex_);
  const Status written = write_lease_file(state_dir_, milliseconds(0), held_lease.epoch);
  if (!written) log::warn("{}", written.error().line());
  if (file_expired) *file_expired = written.has_value();
  MutexLock lock(mutex_);
  held_lease_.reset();
  return true;
}

Lease::Renewal Lease::renew(HeldLease& held_lease, const store::EtcdClient::Wanted& wanted) {
  const milliseconds deadline = since_boot() + leading_time(ttl_);
  const auto try_again = [&](const Error& why) {
    if (held_lease.holds()) return Renewal::kTryAgain;
    log::warn("the lease was not renewed in time: {}", why.message);
    return Renewal::kLost;
  };
  if (!held_lease.holds()) return Renewal::kLost;
  // A member that is cut off may still renew a lease, but only a majority can answer this read.
  const auto leader = client_->get(kLeaderKey, call_limit_, wanted);
  if (!leader) return try_again(leader.error());
  if (!*leader || (*leader)->created != held_lease.epoch) return Renewal::kLost;
  const auto alive = client_->keep_alive(held_lease.id, call_limit_, wanted);
  if (!alive) return try_again(alive.error());
  MutexLock files(file_mutex_);
  if (!*alive || !held_lease.holds()) return Renewal::kLost;
  // The file comes first: the daemon must not lead for longer than its shims let their runs live.
  if (auto written = write_lease_file(state_dir_, deadline, held_lease.epoch); !written)
    return try_again(written.error());
  return held_lease.extend(deadline) ? Renewal::kDone : Renewal::kLost;
}

void Lease::keep_renewing(const std::stop_token& stop) {
  for (milliseconds pause = ttl_ / 5; pause_for(pause, stop);) {
    const milliseconds next = since_boot() + ttl_ / 5;
    const auto now = held_lease();
    const auto wanted = [&] { return !stop.stop_requested() && now->holds(); };
    const Renewal renewal = now ? renew(*now, wanted) : Renewal::kDone;
    if (renewal == Renewal::kLost && end(*now) && on_lost_) on_lost_();
    pause = renewal == Renewal::kTryAgain ? ttl_ / 100 : next - since_boot();
  }
}

Result<std::string> current_leader(store::EtcdClient& client) {
  const auto leader = client.get(kLeaderKey);
  if (!leader) return fail(leader.error());
  return *leader ? (*leader)->value : "";
}

}  // namespace clusterctl::lead
