// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/disks/linux_disk_meter.hpp"

#include "actors/agent/disks/deleted_files.hpp"
#include "actors/agent/disks/retained_scan.hpp"
#include "actors/agent/disks/unkept_data.hpp"
#include "actors/agent/disks/watched_directories.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/isolation/image_cache.hpp"
#include "runtime/isolation/image_config.hpp"

#include <mutex>
#include <utility>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// Further sandboxes are left to the collection of old ones. Small ones get
/// half of it.
constexpr size_t leftover_sandboxes_limit = 100'000;

/// For the agent's next start, the link `<work>/leftovers/<container>` has
/// "ROLE PATH" of each sandbox that is a leftover.
fs::path sandbox_labels(const fs::path& work_dir) {
  return work_dir / "leftovers";
}

leftover_map labelled_sandboxes(const fs::path& work_dir) {
  leftover_map all;
  std::error_code code;
  for (fs::directory_iterator at{sandbox_labels(work_dir), code};
       !code && at != fs::directory_iterator{}; at.increment(code)) {
    std::error_code ignored;
    auto label = fs::read_symlink(at->path(), ignored).string();
    auto space = label.find(' ');
    const fs::path relative = label.substr(space + 1);
    if (space == std::string::npos || !is_inside(relative)
        || relative.filename() != at->path().filename())
      continue;
    auto& one = all[sandbox_root(work_dir) / relative];
    one.set_role(label.substr(0, space));
    one.set_ended(relative.filename());
  }
  return all;
}

class linux_disk_meter final : public disk_meter {
public:
  linux_disk_meter(const fs::path& work_dir, std::chrono::milliseconds interval,
                   const cgroups& groups, size_t temporaries)
    : work_dir_(work_dir),
      interval_(interval),
      groups_(groups),
      watched_(work_dir, interval) {
    for (size_t i = 0; i < temporaries; ++i)
      own_files_.push_back(temporary_name(i));
  }

  std::chrono::milliseconds interval() const override {
    return interval_;
  }

  void add_leftover(const fs::path& sandbox, const std::string& role) override {
    const std::lock_guard guard{mutex_};
    if (added_.size() >= leftover_sandboxes_limit)
      return;
    // If a full disk refuses the label, the sandbox counts until the agent
    // ends.
    auto labels = sandbox_labels(work_dir_);
    auto relative = sandbox.lexically_relative(root_of_sandbox(sandbox));
    if (auto code = make_directories(labels, 0700); !code)
      fs::create_symlink(role + " " + relative.string(),
                         labels / sandbox.filename(), code);
    added_[sandbox].set_role(role);
    added_[sandbox].set_ended(sandbox.filename());
  }

  void watch(const std::vector<place_user>& places) override {
    watched_.watch(places);
  }

  uint64_t bytes_in(const fs::path& directory) override {
    return disk_usage(directory);
  }

  std::vector<std::string>
  unkept_paths(const container_id& container) override {
    const auto& key = container.text();
    auto image = read_image_defaults(image_cache{work_dir_}.lease_of(key));
    if (!image)
      return {};
    return find_unkept_paths(container_directory(work_dir_, key) / "upper",
                             image->volumes);
  }

  disk_scan measure(disk_scan scan) override {
    scan.idle = watched_.owners().scan(scan.places);
    scan.leftovers = std::make_shared<leftover_map>(measure_leftovers(scan));
    // First, so that a file deleted meanwhile does not count twice.
    deleted_files deleted;
    for (const auto& [id, sandbox] : scan.holders)
      add_deleted_files(groups_.threads_of(id.text()), sandbox,
                        container_directory(work_dir_, id.text()) / "upper",
                        deleted);
    watched_.find(scan.watched, deleted);
    for (auto& one : scan.directories) {
      one.used = disk_usage(one.directory, deleted);
      if (one.volume.empty())
        for (const auto& name : own_files_)
          one.used += disk_usage(
            container_directory(work_dir_, one.container.text()) / name,
            deleted);
    }
    for (auto& [pod, bytes] : scan.shared_bytes)
      bytes = disk_usage(group_directory(work_dir_, pod) / "files", deleted);
    return scan;
  }

  void truncate(const idle_place_scan& wanted) override {
    watched_.owners().scan(wanted);
  }

private:
  /// Drops what is gone, and adds what is new. A volume is measured once.
  leftover_map measure_leftovers(const disk_scan& scan) {
    auto known = scan.leftovers ? *scan.leftovers : leftover_map{};
    const auto& disk = scan.places.disk;
    // Only the root disk has sandboxes.
    if (disk.empty()) {
      if (!scan.leftovers)
        known = labelled_sandboxes(work_dir_);
      measure_in_turn(known);
      measure_added(known);
    }
    add_retained_volumes(disk.empty() ? volume_root(work_dir_) : disk, known);
    for (auto& [path, one] : known)
      if (!one.has_bytes())
        one.set_bytes(disk_usage(path));
    std::erase_if(known, [&](const auto& entry) {
      std::error_code ignored;
      auto is_gone = !fs::exists(entry.first, ignored);
      if (is_gone && entry.second.has_ended())
        fs::remove(sandbox_labels(work_dir_) / entry.first.filename(), ignored);
      return is_gone;
    });
    return known;
  }

  /// Measures the known sandboxes again, since another container may still hold
  /// their files. They take turns, for a limited time in each scan.
  void measure_in_turn(leftover_map& known) {
    constexpr std::chrono::milliseconds turn_limit{100};
    auto now = std::chrono::steady_clock::now();
    if (now < next_turn_at_)
      return;
    auto until = now + turn_limit;
    for (auto at = known.upper_bound(last_in_turn_); at != known.end(); ++at) {
      if (at->second.has_ended())
        at->second.set_bytes(disk_usage(at->first));
      last_in_turn_ = at->first;
      if (now = std::chrono::steady_clock::now(); now > until) {
        // One huge sandbox must not slow every scan, and so all tenants'
        // limits.
        next_turn_at_ = now + 100 * (now - until);
        return;
      }
    }
    last_in_turn_.clear();
  }

  void measure_added(leftover_map& known) {
    std::unique_lock lock{mutex_};
    auto added = std::exchange(added_, {});
    lock.unlock();
    for (auto& [path, one] : added) {
      one.set_bytes(disk_usage(path));
      if (std::error_code ignored;
          known.size()
          >= leftover_sandboxes_limit / (is_small_sandbox(one) ? 2 : 1))
        fs::remove(sandbox_labels(work_dir_) / path.filename(), ignored);
      else
        known[path] = std::move(one);
    }
  }

  fs::path work_dir_;
  std::chrono::milliseconds interval_;
  const cgroups& groups_;
  /// What a container can write in its container_directory.
  std::vector<std::string> own_files_{"upper", "hostname", "hosts",
                                      "resolv.conf", build_cache_name};
  watched_directories watched_;
  /// Guards added_, the leftovers that no scan has seen.
  std::mutex mutex_;
  leftover_map added_;
  /// Only the scan of the root disk uses these two.
  fs::path last_in_turn_;
  std::chrono::steady_clock::time_point next_turn_at_;
};

} // namespace

std::unique_ptr<disk_meter>
make_linux_disk_meter(const fs::path& work_dir,
                      std::chrono::milliseconds interval, const cgroups& groups,
                      size_t temporaries) {
  return std::make_unique<linux_disk_meter>(work_dir, interval, groups,
                                            temporaries);
}

} // namespace agora
