// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/disks/disk_planner.hpp"

#include "actors/agent/sandbox/volume_disks.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/agent/sandbox/worked_volumes.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <string_view>

namespace agora {

namespace fs = std::filesystem;

namespace {

/// In a report, it stands for all small sandboxes of a role.
constexpr auto small_sandboxes = "*";
/// In a report, it precedes the name of an idle_place. No sandbox's name has
/// it.
constexpr char idle_place_mark = '/';

bool has_disk_limit(const disk_users::user& user) {
  const auto& confinement = user.what.config->confinement;
  if (user.phase == container_phase::fetching)
    return confinement.has_tenant() || confinement.has_disk_role();
  return user.phase == container_phase::running && user.is_isolated;
}

/// Whether it is the sandbox of a container without `disk`.
bool is_scratch(const scanned_directory& directory) {
  return directory.volume.empty() && directory.limit == 0;
}

/// The bytes beyond its request that count only because the disk is full.
uint64_t excess_under_pressure(const scanned_directory& directory,
                               uint64_t scratch_limit) {
  if (is_scratch(directory))
    return scratch_limit > 0 && directory.used > scratch_limit ? directory.used
                                                               : 0;
  return directory.limited_from != disk_pressure::none
             && exceeds_limit(directory)
           ? directory.used - directory.limit
           : 0;
}

void add_shared_files(const std::vector<scanned_directory*>& pod,
                      uint64_t bytes) {
  if (!pod.front()->config->confinement.has_disk_role()) {
    for (auto* one : pod)
      one->used += bytes;
    return;
  }
  for (auto* one : pod) {
    auto part = std::min(bytes, one->limit - std::min(one->limit, one->used));
    one->used += part;
    bytes -= part;
  }
  std::ranges::min(pod, {}, &scanned_directory::limit)->used += bytes;
}

void kill_overfilling_pod(const disk_users& users, const std::string& pod,
                          disk_orders& orders) {
  for (const auto& [id, user] : users.containers)
    if (has_disk_limit(user) && user.what.config->group == pod)
      orders.kills.push_back({id, "the volume of an ended container of its pod "
                                  "grew beyond its size"});
}

std::string_view role_at_depth(std::string_view role, int depth) {
  for (size_t at = 0; at < role.size(); ++at)
    if (role[at] == '/' && --depth == 0)
      return role.substr(0, at);
  return role;
}

} // namespace

std::string describe_excess(const scanned_directory& one) {
  if (is_scratch(one))
    return "it requests no disk and uses " + mebibytes(one.used)
           + ", and the agent's disk is nearly full; give it a `disk`, or "
             "write less outside of its volumes";
  auto sizes = mebibytes(one.limit) + ", with " + mebibytes(one.used);
  if (one.volume.empty())
    return "it exceeded its disk limit of " + sizes;
  return "its volume " + one.volume + " exceeded its size of " + sizes
         + (one.limited_from == disk_pressure::none
              ? ", under a quota of disk; deploy a larger size. Above twice "
                "its size it is mounted read-only"
              : ", and the agent's disk is nearly full; deploy a larger size, "
                "free space on that disk, or run `agora volume move`");
}

void set_pressure(disk_scan& scan, disk_pressure pressure,
                  uint64_t scratch_limit) {
  scan.pressure = pressure;
  scan.scratch_limit = scratch_limit;
  std::erase_if(scan.directories, [&](const scanned_directory& directory) {
    return directory.limited_from > pressure
           || (is_scratch(directory) && scratch_limit == 0
               && !directory.config->confinement.has_disk_role());
  });
  for (const auto& directory : scan.directories)
    if (directory.volume.empty() && !directory.config->group.empty())
      scan.shared_bytes[directory.config->group] = 0;
}

void trim_fairly(session::UnrequestedDisk& report, int limit) {
  // Deeper roles share the turns of the role above them.
  constexpr int depth_limit = 8;
  if (report.uses_size() <= limit)
    return;
  struct queued_use {
    session::UnrequestedDisk::Use* use;
    size_t turn;
  };
  std::vector<queued_use> queue;
  for (auto& use : *report.mutable_uses())
    queue.push_back({&use, 0});
  std::ranges::stable_sort(queue, [](const auto& lhs, const auto& rhs) {
    return lhs.use->bytes() > rhs.use->bytes();
  });
  for (auto depth = depth_limit; depth > 0; --depth) {
    std::map<std::string_view, size_t> turns;
    for (auto& one : queue)
      one.turn = turns[role_at_depth(one.use->role(), depth)]++;
    std::ranges::stable_sort(queue, {}, &queued_use::turn);
  }
  queue.resize(static_cast<size_t>(limit));
  session::UnrequestedDisk kept;
  for (const auto& one : queue)
    kept.add_uses()->Swap(one.use);
  report = std::move(kept);
}

std::vector<scanned_directory> limited_volumes(const fs::path& work_dir,
                                               const container_start& what) {
  // A limit of 0 is none, which a quota rules out.
  const uint64_t least_mib = what.config->confinement.has_disk_role() ? 1 : 0;
  std::vector<scanned_directory> all;
  auto add = [&](const resource_tag& tag, const fs::path& directory) {
    if (tag.is_mount_disk())
      return;
    all.push_back(
      {what.container, what.config, directory, tag.volume()->container_path,
       std::max<uint64_t>(tag.volume()->size.milli() / 1000, least_mib) << 20});
    // Killing a database frees nothing, so without a quota it needs a reason.
    // The size of a named volume is often a default that nobody has chosen.
    if (least_mib == 0)
      all.back().limited_from = is_for_named_volume(tag)
                                  ? disk_pressure::needs_purge
                                  : disk_pressure::full;
  };
  for (const auto& tag : what.volumes)
    add(tag, volume_directory(work_dir, tag));
  if (const auto& work = what.config->volume_work;
      work && work->type() != v1::VolumeWork::BACKUP)
    for (const auto& one : worked_volumes(work_dir, *work))
      add(one.tag, one.directory);
  return all;
}

std::vector<place_user> places_used_by(const fs::path& work_dir,
                                       const container_start& what) {
  const auto& config = *what.config;
  const auto& role = config.confinement.disk_role();
  std::vector<place_user> all;
  if (!role.empty())
    all.push_back({what.container, what.sandbox, role});
  for (auto& volume : limited_volumes(work_dir, what))
    all.push_back({what.container, std::move(volume.directory), role,
                   config.in_task_group ? config.group : "", volume.limit});
  return all;
}

idle_place_scan disk_planner::plan_places(const disk_users& users,
                                          const fs::path& disk) const {
  if (!users.as_of)
    return {disk, {}, std::chrono::steady_clock::time_point::min()};
  idle_place_scan plan{disk, {}, *users.as_of};
  for (const auto& [id, user] : users.containers) {
    if (user.phase < container_phase::provisioning
        || user.phase > container_phase::running)
      continue;
    const auto& config = *user.what.config;
    if (config.in_task_group && !config.group.empty()
        && !config.confinement.disk_role().empty())
      plan.pods.insert(config.group);
    for (auto& place : places_used_by(work_dir_, user.what))
      if (disk_link_of(place.directory) == disk)
        plan.users.push_back(std::move(place));
  }
  return plan;
}

disk_scan disk_planner::plan_scan(const disk_users& users,
                                  const fs::path& disk) const {
  disk_scan scan{plan_places(users, disk)};
  if (auto last = disks_.find(disk); last != disks_.end())
    scan.leftovers = last->second.leftovers;
  for (const auto& [id, user] : users.containers) {
    if (!has_disk_limit(user))
      continue;
    const auto& config = user.what.config;
    if (disk.empty())
      scan.directories.push_back(
        {id, config, user.what.sandbox, {}, config->resources.disk});
    for (auto& volume : limited_volumes(work_dir_, user.what))
      if (disk_link_of(volume.directory) == disk
          && (user.phase == container_phase::fetching
              || !user.overfull_volumes.contains(volume.directory)))
        scan.directories.push_back(std::move(volume));
  }
  for (const auto& one : scan.directories) {
    if (!one.config->confinement.has_disk_role())
      continue;
    const auto& user = users.containers.at(one.container);
    scan.holders[one.container] = user.what.sandbox;
    // Until then only the fetcher has run there, which hides no file.
    if (user.phase == container_phase::running)
      scan.watched.emplace_back(one.container, one.directory);
  }
  if (disk.empty() && stopped_
      && std::ranges::count(scan.directories, stopped_->container,
                            &scanned_directory::container)
           == 0)
    scan.directories.push_back(*stopped_);
  return scan;
}

disk_orders disk_planner::judge(const disk_users& users, disk_scan& measured) {
  std::map<std::string, std::vector<scanned_directory*>> pods;
  for (auto& one : measured.directories)
    if (one.volume.empty() && !one.config->group.empty())
      pods[one.config->group].push_back(&one);
  for (const auto& [group, pod] : pods)
    add_shared_files(pod, measured.shared_bytes[group]);
  disk_orders orders;
  auto& disk = disks_[measured.places.disk]
    = {{}, measured.leftovers, {}, measured.pressure};
  for (const auto& one : measured.directories) {
    if (!users.containers.contains(one.container))
      continue;
    if (one.limited_from == disk_pressure::none && exceeds_limit(one))
      orders.kills.push_back({one.container, describe_excess(one)});
    if (is_scratch(one) && one.config->confinement.has_disk_role()
        && one.used >= uncounted_disk_bytes) {
      auto& use = *disk.running.add_uses();
      use.set_role(one.config->confinement.disk_role());
      use.set_container(one.container.text());
      use.set_bytes(one.used);
    }
  }
  relieve(users, measured, orders);
  for (const auto& place : measured.idle) {
    if (!place.overfilled_by.empty())
      kill_overfilling_pod(users, place.overfilled_by, orders);
    auto& use = disk.idle[place.name];
    use.set_role(place.role);
    use.set_ended(idle_place_mark + place.name);
    use.set_bytes(place.bytes);
  }
  return orders;
}

void disk_planner::relieve(const disk_users& users, const disk_scan& measured,
                           disk_orders& orders) {
  if (measured.places.disk.empty() && measured.scratch_limit == 0)
    stopped_.reset();
  auto excess = [&](const scanned_directory& directory) {
    return excess_under_pressure(directory, measured.scratch_limit);
  };
  auto furthest = std::ranges::max_element(measured.directories, {}, excess);
  if (furthest == measured.directories.end() || excess(*furthest) == 0)
    return;
  if (is_scratch(*furthest))
    stopped_ = *furthest;
  if (auto user = users.containers.find(furthest->container);
      user != users.containers.end() && has_disk_limit(user->second))
    orders.kills.push_back({furthest->container, describe_excess(*furthest)});
  else
    orders.collects_sandboxes = is_scratch(*furthest);
}

disk_pressure disk_planner::pressure_of(const fs::path& disk) const {
  auto found = disks_.find(disk);
  return found != disks_.end() ? found->second.pressure : disk_pressure::none;
}

std::vector<scanned_directory>
disk_planner::plan_start(const container_start& what) const {
  auto volumes = limited_volumes(work_dir_, what);
  std::erase_if(volumes, [&](const scanned_directory& one) {
    return one.limited_from > pressure_of(disk_link_of(one.directory));
  });
  return volumes;
}

bool disk_planner::lacks_room(const container_start& what) const {
  return pressure_of({}) == disk_pressure::needs_purge && what.config
         && what.volumes.empty() && !what.config->volume_work
         && what.parent.empty() && !what.shares_sandbox;
}

std::vector<fs::path>
disk_planner::volumes_without_room(const container_start& what) const {
  std::vector<fs::path> directories;
  for (const auto& tag : what.volumes)
    if (auto directory = volume_directory(work_dir_, tag);
        pressure_of(disk_link_of(directory)) == disk_pressure::needs_purge)
      directories.push_back(std::move(directory));
  return directories;
}

session::UnrequestedDisk disk_planner::report() const {
  session::UnrequestedDisk report;
  for (const auto& [link, disk] : disks_) {
    report.MergeFrom(disk.running);
    std::map<std::string, uint64_t> small;
    for (const auto* uses : {disk.leftovers.get(), &disk.idle})
      for (const auto& [path, one] : *uses)
        if (is_small_sandbox(one))
          small[one.role()] += one.bytes();
        else if (one.has_retained() || one.bytes() >= uncounted_disk_bytes)
          *report.add_uses() = one;
    for (const auto& [role, bytes] : small) {
      if (bytes < uncounted_sandboxes_bytes)
        continue;
      auto& sum = *report.add_uses();
      sum.set_role(role);
      sum.set_ended(small_sandboxes);
      sum.set_bytes(bytes);
    }
  }
  trim_fairly(report, report_limit);
  return report;
}

disk_orders
disk_planner::reclaim(const disk_users& users,
                      const session::UnrequestedDisk& chosen) const {
  disk_orders orders;
  using use_name = std::array<std::string_view, 3>;
  std::set<use_name> names;
  for (const auto& use : chosen.uses())
    if (use.has_container())
      orders.kills.push_back(
        {container_id{use.container()}, "it requests no disk and uses "
                                          + mebibytes(use.bytes()) + ": "
                                          + use.reason()});
    else
      names.insert(use_name{use.role(), use.retained(), use.ended()});
  auto is_chosen = [&](const session::UnrequestedDisk::Use& one) {
    return names.contains(use_name{
      one.role(), one.retained(),
      is_small_sandbox(one) ? small_sandboxes : std::string_view{one.ended()}});
  };
  for (const auto& [link, disk] : disks_) {
    for (const auto& [path, one] : *disk.leftovers)
      if (is_chosen(one))
        orders.removals.emplace(path, one);
    std::set<std::string> places;
    for (const auto& [name, one] : disk.idle)
      if (is_chosen(one))
        places.insert(name);
    if (!places.empty())
      orders.truncations.emplace_back(plan_places(users, link)).to_truncate
        = std::move(places);
  }
  return orders;
}

} // namespace agora
