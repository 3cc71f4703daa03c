// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/volume_changes.hpp"

#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/codec/volume_codec.hpp"
#include "actors/frameworks/service/model/image_volumes.hpp"
#include "actors/frameworks/service/model/volume_matcher.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/resources/tag_codec.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace agora::service {

namespace {

constexpr auto volumes_field = "/container/volumes";

using volume_list = google::protobuf::RepeatedPtrField<AppVolume>;

const volume_list& volumes_defined_in(const Spec& spec) {
  return spec.app().container().volumes();
}

/// What the reservations of a service have of one volume.
struct volume_holding {
  bool may_have_data = false;
  /// In MiB.
  uint32_t least = UINT32_MAX;
  uint32_t most = 0;
};

volume_holding holding_of(const service_table& table,
                          const service_entry& service, int index) {
  volume_holding held{!service.record.lost_data().empty()};
  for (const auto& id : table.reservations_of(service.id)) {
    const auto& record = table.reservations.at(id);
    if (record.state() == ReservationRecord::RELEASING)
      continue;
    auto size = reserved_size(record, id, index);
    held.may_have_data = held.may_have_data || size > 0 || record.restoring()
                         || !is_added_volume(record, index)
                         || !record.planned().empty();
    held.least = std::min(held.least, size);
    held.most = std::max(held.most, size);
  }
  return held;
}

/// How many volumes of a stored version still have their index. One that was
/// never created may have been dropped since, and its index used again.
int settled_volumes(const service_entry& service, const Spec& before,
                    const Spec& stored) {
  auto count = std::min(volumes_defined_in(before).size(),
                        volumes_defined_in(stored).size());
  for (const auto& [version, spec] : service.history)
    if (version > stored.version() && version < before.version())
      count = std::min(count, volumes_defined_in(spec).size());
  return count;
}

void set_volumes(Spec& spec, const volume_list& volumes) {
  if (volumes.empty())
    return;
  *spec.mutable_app()->mutable_container()->mutable_volumes() = volumes;
  if (!spec.has_pod())
    return;
  auto& pod = *spec.mutable_pod();
  auto others = std::exchange(*pod.mutable_volumes(), {});
  for (const auto& volume : volumes) {
    auto& added = *pod.add_volumes();
    added.set_name(volume.container_path());
    *added.mutable_persistent() = volume.persistent();
  }
  for (const auto& other : others)
    if (!other.has_persistent())
      *pod.add_volumes() = other;
}

/// Gives a definition whose only volumes are spares what volumes require.
void stay_resident(const App& before, Spec& spec, findings& found) {
  auto& app = *spec.mutable_app();
  if (app.has_canary() || app.has_autoscale() || app.preemptible())
    found.warn(app.id(), "keeps a persistent volume, so canary, autoscale and "
                         "preemptible have no effect");
  app.clear_canary();
  app.clear_autoscale();
  app.clear_preemptible();
  spec.clear_unproven();
  app.set_role(before.role());
  *app.mutable_upgrade_strategy() = before.upgrade_strategy();
  *app.mutable_unreachable_strategy() = before.unreachable_strategy();
  if (!spec.has_pod())
    return;
  spec.mutable_pod()->set_role(app.role());
  auto& scheduling = *spec.mutable_pod()->mutable_scheduling();
  scheduling.clear_preemptible();
  *scheduling.mutable_upgrade() = app.upgrade_strategy();
  *scheduling.mutable_unreachable_strategy() = app.unreachable_strategy();
}

/// Builds the list of volumes that is stored for `after`.
struct volume_carrier {
  const Spec& before;
  Spec& after;
  findings& found;
  volume_list list = {};

  void warn(const std::string& text) const {
    found.warn(after.app().id(), text);
  }

  void keep(int old, int index, const volume_holding& held) {
    const auto& volume = *list.Add() = volumes_defined_in(after)[index];
    if (!held.may_have_data)
      return;
    const auto& was = volumes_defined_in(before)[old];
    auto from = volume_path_of(before, old);
    // What a GET has answered names a spare, but does not mount it.
    if (before.spare_volumes().contains(was.container_path())
        && from != was.container_path()
        && volume_path_of(after, index) == was.container_path())
      (*after.mutable_spare_volumes())[was.container_path()] = from;
    auto path = volume_path_of(after, index);
    const auto& name = was.container_path();
    found.require(
      is_name_taken(name)
        || std::ranges::count(after.app().container().host_volumes(), name,
                              &HostVolume::host_path)
             == 0,
      volumes_field,
      "the volume " + name
        + " has a new name, but a hostPath still has the old one");
    if (from != path)
      warn("the data of " + from + " is at " + path + " from now on");
    auto disk = volume.persistent();
    if (disk.size() < held.most && disk.type() != "mount"
        && disk.size() != was.persistent().size())
      warn("a volume never shrinks, so " + path + " keeps its "
           + std::to_string(held.most) + " MiB");
    disk.set_size(was.persistent().size());
    found.require(google::protobuf::util::MessageDifferencer::Equivalent(
                    disk, was.persistent()),
                  volumes_field,
                  "the volume " + path
                    + " can change its size and its path, but not its disk");
  }

  [[nodiscard]] bool is_name_taken(const std::string& name) const {
    return std::ranges::count(after.pod().volumes(), name, &Pod::Volume::name)
             > 0
           || std::ranges::any_of(volumes_defined_in(after), [&](auto& other) {
                return static_cast<bool>(
                  check_paths_apart(other.container_path(), name));
              });
  }

  void keep_spare(int old, const volume_holding& held) {
    auto& volume = *list.Add() = volumes_defined_in(before)[old];
    auto path = volume_path_of(before, old);
    const auto& id = after.app().id();
    if (!before.spare_volumes().contains(volume.container_path())
        && found.require(
          after.has_config(), volumes_field,
          "'" + id + "' has data in the volume " + path
            + ", which this definition lacks. Keep it; or, to change its path, "
              "add and move no other volume in that deployment. Only `agora "
              "app destroy "
            + id + "` removes volumes"))
      warn("keeps the volume " + path
           + " with its data, for a later version that names it");
    if (is_name_taken(volume.container_path()))
      volume.set_container_path("spare-volume-" + std::to_string(old));
    // A rollback must not wait for room that the newer version did not get.
    volume.mutable_persistent()->set_size(
      std::clamp(held.least, 1U, volume.persistent().size()));
    (*after.mutable_spare_volumes())[volume.container_path()] = path;
  }

  void add(int index) {
    for (const auto& mount : before.app().container().host_volumes())
      if (mount.mode() != "RO"
          && (mount.has_external() || mount.host_path().starts_with('/')))
        found.require(mount.container_path() != volume_path_of(after, index),
                      volumes_field,
                      "the data at " + mount.container_path()
                        + " would stay behind in its host path or external "
                          "volume; add the volume at another path, copy the "
                          "data, and then change the path");
    *list.Add() = volumes_defined_in(after)[index];
    warn("the new volume " + volume_path_of(after, index)
         + " does not get the files that instances have there now, unless that "
           "is a VOLUME of their image");
  }
};

void reorder_volumes(const service_table& table, const Spec& before,
                     Spec& after, findings& found) {
  const auto& service = *table.find(after.app().id());
  auto errors = found.errors.size();
  auto matches = match_volumes(
    before, after,
    after.has_config() ? settled_volumes(service, before, after) : 0, found);
  if (found.errors.size() > errors)
    return;
  auto count = static_cast<int>(matches.size());
  while (count > 0 && !matches[count - 1]
         && !holding_of(table, service, count - 1).may_have_data)
    --count;
  volume_carrier carrier{before, after, found};
  for (int old = 0; old < count; ++old)
    if (auto held = holding_of(table, service, old); matches[old])
      carrier.keep(old, *matches[old], held);
    else
      carrier.keep_spare(old, held);
  if (found.errors.size() > errors)
    return;
  for (int i = 0; i < volumes_defined_in(after).size(); ++i)
    if (std::ranges::count(matches, std::optional{i}) == 0)
      carrier.add(i);
  if (!is_resident(after.app()) && count > 0)
    stay_resident(before.app(), after, found);
  set_volumes(after, carrier.list);
}

bool is_mounted_at(const Pod& pod, const std::string& name,
                   const std::string& path) {
  for (const auto& container : pod.containers())
    for (const auto& mount : container.volume_mounts())
      if (mount.name() == name && mount.mount_path() == path)
        return true;
  return false;
}

bool has_mount(const Container& container, const std::string& name) {
  return std::ranges::any_of(container.volume_mounts(), [&](const auto& mount) {
    return mount.name() == name;
  });
}

/// Whether the tasks of `inferred` allow that its volume `index` is the one
/// that `pod` calls `name`. They say nothing of a volume that none of them
/// mounts.
bool may_be_volume(const Spec& inferred, int index, const Pod& pod,
                   const std::string& name) {
  for (const auto& running : inferred.pod().containers())
    for (const auto& defined : pod.containers())
      if (running.name() == defined.name()
          && has_mount(running, std::to_string(index))
          && !has_mount(defined, name))
        return false;
  const auto& known = volumes_defined_in(inferred);
  auto path = index < known.size() ? known[index].container_path() : "";
  return path.empty() || path == name || is_mounted_at(pod, name, path);
}

/// The tasks of a pod show where its volumes are mounted, but not their names.
/// In another order, volumes of one size would get each other's data.
void require_inferred_order(const Spec& before, const Spec& after,
                            findings& found) {
  const auto& known = volumes_defined_in(before);
  const auto& listed = volumes_defined_in(after);
  if (!after.has_pod() || known.empty() || listed.size() < 2)
    return;
  auto fits = [&](int index, int position) {
    return may_be_volume(before, index, after.pod(),
                         listed[position].container_path());
  };
  auto fits_size = [&](int index, int position) {
    return index >= known.size() || !known[index].has_persistent()
           || listed[index].persistent().size()
                == listed[position].persistent().size();
  };
  for (int i = 0; i < listed.size(); ++i) {
    if (!fits(i, i))
      found.require(false, volumes_field,
                    "the volume that '" + after.app().id() + "' has mounted at "
                      + known[i].container_path() + " must be number "
                      + std::to_string(i + 1)
                      + " of its persistent volumes, in the same containers, "
                        "until its lost definition "
                        "is deployed");
    else
      for (int j = 0; j < i; ++j)
        found.require(
          !(fits(i, j) && fits(j, i) && fits_size(i, j) && fits_size(j, i)),
          volumes_field,
          "the tasks of '" + after.app().id()
            + "' do not show which data is that of "
            + listed[j].container_path() + ", and which that of "
            + listed[i].container_path()
            + "; copy the files from its agent, and deploy a new pod");
  }
}

/// A task shows too little of a lost definition to follow a change of volumes.
void require_inferred_volumes(const Spec& before, Spec& after,
                              findings& found) {
  volume_list ordered;
  for (auto index : match_volumes(before, after, 0, found))
    if (index)
      *ordered.Add() = volumes_defined_in(after)[*index];
  if (ordered.size() == volumes_defined_in(after).size())
    set_volumes(after, ordered);
  require_inferred_order(before, after, found);
  found.require(
    std::ranges::equal(
      complete_inferred(before, after.app()).container().volumes(),
      volumes_defined_in(after),
      [](const AppVolume& one, const AppVolume& other) {
        return google::protobuf::util::MessageDifferencer::Equivalent(one,
                                                                      other);
      }),
    volumes_field,
    "the persistent volumes of '" + after.app().id()
      + "' cannot be added, changed or removed until its lost definition is "
        "deployed with those that its tasks were started with");
}

} // namespace

void carry_volumes(const service_table& table, const Spec& before, Spec& after,
                   timestamp version, findings& found) {
  const auto& old = before.app();
  if (!found.errors.empty() || (!is_resident(old) && !is_resident(after.app())))
    return;
  auto count = volumes_defined_in(after).size();
  if (before.inferred())
    require_inferred_volumes(before, after, found);
  else
    reorder_volumes(table, before, after, found);
  const auto& app = after.app();
  if (!is_resident(app))
    return;
  found.require(shared_volumes_of(old).empty()
                  && shared_volumes_of(app).empty(),
                volumes_field,
                "'" + app.id()
                  + "' cannot change between shared and persistent "
                    "volumes, because its data would stay behind");
  found.require(!is_resident(old) || old.role() == app.role(), "/role",
                "'" + app.id() + "' has reservations for role " + old.role()
                  + ", and must keep that role");
  if (volumes_defined_in(after).size() == count)
    return;
  validate_residency(app, "", volumes_field, found);
  // With spares, it is no longer the configuration that it names.
  if (after.has_config())
    after.set_config(is_same_config(before, after) ? before.config() : version);
}

void note_added_volumes(service_table& table, const Spec& after) {
  const auto* service = table.find(after.app().id());
  if (service == nullptr || service->last_spec().inferred())
    return;
  auto count = volumes_defined_in(service->last_spec()).size();
  if (count == 0 || volumes_defined_in(after).size() <= count)
    return;
  for (const auto& id : table.reservations_of(service->id))
    if (auto& record = table.reservations.at(id); !record.has_used_volumes()) {
      record.set_used_volumes(count);
      table.save_reservation(id);
    }
}

bool take_image_volumes(service_table& table, service_entry& service,
                        timestamp config, const v1::TaskCause& cause) {
  if (cause.unkept_paths().empty() || service.target() == nullptr
      || service.target()->config() != config)
    return false;
  // One that runs would pass for an instance with these volumes.
  for (const auto& [id, one] : service.instances)
    if (one.record.config() == config && one.is_running())
      return false;
  auto spec = *service.target();
  // A path that is mounted by now is from another of the first instances.
  for (const auto& path : cause.unkept_paths())
    if (std::ranges::count(spec.app().container().host_volumes(), path,
                           &HostVolume::container_path)
          > 0
        || !add_image_volume(*spec.mutable_app(), path))
      return false;
  note_added_volumes(table, spec);
  table.edit(service, [&](ServiceRecord& edited) {
    *edited.mutable_target() = spec;
  });
  return true;
}

void copy_volume_sizes(const Spec& other, Spec& spec) {
  const auto& sized = volumes_defined_in(other);
  for (int i = 0; i < std::min(sized.size(), volumes_defined_in(spec).size());
       ++i)
    set_volume_size(spec, i, sized[i].persistent().size());
}

bool has_same_volume_sizes(const Spec& left, const Spec& right) {
  auto size = [](const AppVolume& one) {
    return one.persistent().size();
  };
  return std::ranges::equal(volumes_defined_in(left), volumes_defined_in(right),
                            {}, size, size);
}

bool only_resizes(const service_change& change, const service_table& table) {
  auto resizes = false;
  for (const auto& [id, spec] : change.services) {
    const auto* target = table.target_of(id);
    if (!spec || target == nullptr || target->config() != spec->config())
      return false;
    resizes = resizes || !has_same_volume_sizes(*target, *spec);
    const auto* lock = table.lock_of(*table.find(id));
    if (lock == nullptr)
      continue;
    // Replacing it must neither drop its deadline nor halt another service.
    if (lock->record.has_deadline())
      return false;
    for (const auto& step : lock->steps)
      for (const auto& member : step)
        if (!change.services.contains(member)
            && table.blocker_of(*table.find(member)) != nullptr)
          return false;
  }
  return resizes;
}

} // namespace agora::service
