// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/transfer/rsync_host.hpp"

#include "actors/agent/sandbox/data_marks.hpp"
#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/transfer/transfer_worker.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/stoppable_sleep.hpp"
#include "runtime/isolation/disk_usage.hpp"
#include "runtime/messaging/node_network.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/workers/job_lane.hpp"

namespace agora {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

std::vector<fs::path> entries_in(const fs::path& directory) {
  std::vector<fs::path> all;
  std::error_code code;
  for (fs::directory_iterator at{directory, code}; !code && at != end(at);
       at.increment(code))
    all.push_back(at->path());
  return all;
}

/// The reverse of path_element, unless that has shortened the id.
std::string id_of_directory(const fs::path& path) {
  std::string id = path.filename();
  for (size_t at = 0; (at = id.find('%', at)) != std::string::npos; ++at)
    id.replace(at, 3, 1,
               static_cast<char>(
                 std::strtol(id.substr(at + 1, 2).c_str(), nullptr, 16)));
  return id;
}

/// Jobs may hang with a disk, so each keeps the host alive.
class rsync_host final : public transfer_host,
                         public std::enable_shared_from_this<rsync_host> {
public:
  rsync_host(fs::path work_dir, uint16_t port)
    : work_dir_(std::move(work_dir)), port_(port) {
    // nop
  }

  void start(std::function<void()> wake) override {
    std::unique_ptr<job_lane> ended; // Joins its threads outside the lock.
    ticker_ = {};
    const std::lock_guard lock{mutex_};
    wake_ = std::move(wake);
    is_over_ = !wake_;
    if (is_over_)
      ended = std::move(lanes_);
    else
      ticker_ = std::jthread{[this](const std::stop_token& stop) {
        while (sleep_unless_stopped(stop, 1s))
          tick();
      }};
  }

  void follow(const volume::TransferOrders& orders) override {
    const std::lock_guard lock{mutex_};
    auto before = std::exchange(open_, {});
    for (const auto& order : orders.orders()) {
      const auto& id = order.transfer().id();
      open_.insert(before.extract(id));
      open_[id].order = order;
    }
    for (auto& [root, disk] : disks_)
      disk.is_outdated |= !before.empty() || !has_orders_;
    has_orders_ = true;
  }

  std::string ticket(const std::string& transfer) override {
    return std::to_string(port_) + " "
           + encode_hex(hmac_sha256(key_, transfer));
  }

  void run(std::shared_ptr<transfer_job> job) override {
    const auto& transfer = job->order.transfer();
    const std::lock_guard lock{mutex_};
    auto& worker = open_.at(transfer.id()).worker;
    if (!worker)
      worker
        = std::make_shared<transfer_worker>(work_dir_, [this](size_t bytes) {
            moved_bytes += bytes;
            return is_over_ ? fail(errc::shutting_down, "cancelled") : status{};
          });
    // Each phase has a lane, so that no stopped app waits for a first pass.
    lanes_->post(
      [self = shared_from_this(), worker, job] {
        job->outcome = worker->run(*job);
        job->has_ended = true;
        self->wake();
      },
      {.resource = std::to_string(transfer.phase()), .key = transfer.id()});
  }

  void add_uses(volume::TransferReport& report) override {
    const std::lock_guard lock{mutex_};
    for (auto& [root, disk] : disks_) {
      if (has_orders_)
        disk.uses.clear_transfers();
      report.MergeFrom(disk.uses);
    }
    // A disk that is not counted yet must not pass for an empty one.
    if (has_ticked_ && std::ranges::all_of(disks_, [](const auto& entry) {
          return entry.second.census.has_value();
        })) {
      auto& all = *report.mutable_census();
      for (const auto& [root, disk] : disks_)
        all.MergeFromString(*disk.census);
    }
  }

  void accept(raw_stream stream, const std::string& opening) {
    volume::CopyRequest request;
    if (!request.ParseFromString(opening)
        || !is_same_secret(request.ticket(), ticket(request.transfer())))
      return;
    stream.watch
      = [self = shared_from_this(), id = request.transfer()](size_t) {
          const std::lock_guard lock{self->mutex_};
          return self->serves(id) ? status{}
                                  : fail(errc::shutting_down, "cancelled");
        };
    auto shared = std::make_shared<raw_stream>(std::move(stream));
    const std::lock_guard lock{mutex_};
    if (!serves(request.transfer()))
      return;
    for (const auto& tag :
         volumes_in(open_[request.transfer()].order.transfer().from()))
      if (tag.volume()->id == request.volume())
        lanes_->post(
          [shared, request, path = volume_directory(work_dir_, tag)] {
            if (auto err = serve_pass(*shared, request, path))
              logfmt::info("volume served in part path={} reason={}",
                           path.string(), describe(err));
          },
          {.resource = request.is_last() ? "serve last" : "serve"});
  }

private:
  using clock = std::chrono::steady_clock;

  struct open_transfer {
    volume::TransferOrder order;
    std::shared_ptr<transfer_worker> worker;
  };

  struct surveyed_disk {
    volume::TransferReport uses;
    clock::time_point due;
    bool is_outdated = false;
    /// A volume::DataCensus.
    std::optional<std::string> census;
    bool is_counting = false;
  };

  /// @pre The mutex is held.
  bool serves(const std::string& id) const {
    return !is_over_ && open_.contains(id) && is_served(open_.at(id).order);
  }

  void wake() {
    const std::lock_guard lock{mutex_};
    if (wake_)
      wake_();
  }

  void tick() {
    auto roots = stored_disk_links(work_dir_);
    if (::access(volume_root(work_dir_).c_str(), F_OK) == 0)
      roots.insert(volume_root(work_dir_));
    std::unique_lock lock{mutex_};
    for (const auto& root : roots)
      if (auto& disk = disks_[root];
          std::exchange(disk.is_outdated, false) || disk.due < clock::now()) {
        disk.due = clock::time_point::max();
        lanes_->post(
          std::bind_front(&rsync_host::survey, shared_from_this(), root),
          {.resource = root, .key = root});
      }
    // In a lane of its own, because measuring may take minutes.
    for (auto& [root, disk] : disks_)
      if (!std::exchange(disk.is_counting, true))
        disk.is_counting = lanes_->post(
          std::bind_front(&rsync_host::count, shared_from_this(), root),
          {.resource = root / "census", .key = root / "census"});
    if (!std::exchange(has_ticked_, true) || !open_.empty())
      wake_(); // For the progress.
  }

  /// Lists the data that a disk has.
  void count(const fs::path& root) {
    volume::DataCensus found;
    for (const auto& upper : entries_in(root))
      if (!upper.filename().native().starts_with('.'))
        for (const auto& directory : entries_in(upper)) {
          auto& entry = *found.add_entries();
          entry.set_role(id_of_directory(upper));
          entry.set_id(id_of_directory(directory));
          entry.set_data_id(adopt_data(directory));
        }
    const std::lock_guard lock{mutex_};
    auto& disk = disks_[root];
    disk.is_counting = false;
    if (auto before = std::exchange(disk.census, found.SerializeAsString());
        before != disk.census && wake_)
      wake_();
  }

  bool is_abandoned(const std::string& name) {
    const std::lock_guard lock{mutex_};
    return has_orders_ && name.starts_with(staging_prefix)
           && !open_.contains(name.substr(std::strlen(staging_prefix)));
  }

  /// Measures the volumes of a disk, and deletes what transfers have left
  /// there.
  void survey(const fs::path& root) {
    auto began = clock::now();
    volume::TransferReport found;
    for (const auto& upper : entries_in(root))
      if (is_abandoned(upper.filename())) {
        for (const auto& staged : entries_in(upper))
          static_cast<void>(remove_volume(staged));
        static_cast<void>(purge_volumes(root));
        ::rmdir(upper.c_str());
      } else if (const std::string name = upper.filename();
                 name.starts_with(staging_prefix)) {
        // The transfer may have ended while the agent was down. The leader then
        // sends orders only if a report names it.
        found.add_transfers()->set_id(name.substr(std::strlen(staging_prefix)));
      } else if (!upper.filename().native().starts_with('.')) {
        for (const auto& directory : entries_in(upper)) {
          auto& use = *found.add_uses();
          use.set_role(id_of_directory(upper));
          use.set_id(id_of_directory(directory));
          use.set_bytes(disk_usage(directory));
        }
      }
    {
      const std::lock_guard lock{mutex_};
      disks_[root].uses = std::move(found);
      // Measuring takes at most 1 % of the time, but is not put off for hours.
      disks_[root].due
        = clock::now()
          + std::clamp<clock::duration>(100 * (clock::now() - began), 10s, 1h);
    }
    wake();
  }

  const fs::path work_dir_;
  const uint16_t port_;
  const std::string key_ = secure_random(32);
  std::atomic<bool> is_over_ = false;
  std::mutex mutex_;
  std::function<void()> wake_;
  bool has_orders_ = false;
  bool has_ticked_ = false;
  std::map<std::string, open_transfer> open_;
  std::map<fs::path, surveyed_disk> disks_;
  std::unique_ptr<job_lane> lanes_ = std::make_unique<job_lane>(
    "transfers", lane_limits{.threads = 16, .waiting = 100'000});
  std::jthread ticker_;
};

} // namespace

std::shared_ptr<transfer_host>
make_rsync_host(caf::actor_system& system, fs::path work_dir, uint16_t port) {
  auto host = std::make_shared<rsync_host>(std::move(work_dir), port);
  node_network::of(system).serve_streams(
    std::bind_front(&rsync_host::accept, host));
  return host;
}

} // namespace agora
