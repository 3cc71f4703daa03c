// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/restore_planner.hpp"

#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/model/volume_matcher.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// An entry that only holds orphans never had a definition.
bool is_restorable(const service_entry& service) {
  return service.record.has_original()
         && !is_framework(service.last_spec().app());
}

/// Balancers would leave a port that two apps claim with the other one.
void yield_taken_ports(const service_table& table, Spec& spec,
                       findings& found) {
  if (spec.has_pod() || spec.app().require_ports())
    return;
  for (auto& port : *spec.mutable_app()->mutable_port_definitions()) {
    if (table.port_users().at(port.port()) == 0)
      continue;
    found.warn(spec.app().id(),
               "gets a new service port, because another app has "
                 + std::to_string(port.port()));
    port.set_port(0);
  }
}

void restore_parents(const service_table& table, const std::string& id,
                     restore_plan& plan) {
  for (auto group = parent_of(id); !table.groups.contains(group);
       group = parent_of(group)) {
    auto kept = table.deleted.records().find({plan.version, group});
    if (kept == table.deleted.records().end())
      continue;
    const auto& dependencies = kept->second.group().dependencies();
    plan.change.groups[group].emplace(dependencies.begin(), dependencies.end());
  }
}

/// Cancelling such a deployment costs nothing: its other deletions go on.
bool only_deletes(const service_table& table, const deployment* lock) {
  return lock != nullptr && lock->steps.size() == 1
         && std::ranges::none_of(lock->steps[0], [&](const std::string& id) {
              return table.target_of(id) != nullptr;
            });
}

/// A restore must ask for the sizes that the volumes had. The definition's are
/// smaller after a rollback, and larger after a growth that found no room.
/// Of instances that differ, the largest counts: the others return with their
/// own sizes, and then grow. The size of a mount disk is only a minimum.
void use_reserved_sizes(const service_table& table, Spec& spec) {
  for (int i = 0; i < spec.app().container().volumes_size(); ++i) {
    std::set<uint32_t> sizes;
    for (const auto& id : table.reservations_of(spec.app().id())) {
      const auto& record = table.reservations.at(id);
      if (auto size = reserved_size(record, id, i);
          size > 0
          || (is_added_volume(record, i)
              && record.state() == ReservationRecord::ACTIVE))
        sizes.insert(std::max(size, 1U));
    }
    const auto& defined = spec.app().container().volumes(i).persistent();
    if (!sizes.empty())
      set_volume_size(spec, i,
                      defined.type() == "mount"
                        ? std::min(*sizes.begin(), defined.size())
                        : *sizes.rbegin());
  }
}

void rename_service(Spec& spec, const std::string& heir) {
  auto& app = *spec.mutable_app();
  for (auto& list : *app.mutable_addresses())
    if (list.second.app() == app.id())
      list.second.set_app(heir);
  app.set_id(heir);
  if (spec.has_pod())
    spec.mutable_pod()->set_id(heir);
}

/// A reservation's id names its service, so the heir needs new ones.
void inherit_reservations(const DeletedRecord& deleted, const std::string& heir,
                          restore_plan& plan) {
  auto prefix = make_instance_id(deleted.id(), "").size();
  for (const auto& entry : deleted.reservations()) {
    auto id = make_instance_id(heir, entry.first.substr(prefix));
    auto& record = plan.reservations[id] = entry.second;
    record.set_instance(id);
    // An earlier heir may have been deleted before it got the data.
    if (!record.has_former_id())
      record.set_former_id(entry.first);
    if (record.former_id() == id)
      record.clear_former_id();
    for (auto& volume : *record.mutable_disk_volumes())
      volume.mutable_disk()->mutable_persistence()->mutable_id()->replace(
        0, entry.first.size(), id);
  }
}

/// "/data on HOST".
std::string retained_text(const DeletedRecord& record) {
  std::vector<std::string> paths(
    record.spec().app().container().volumes_size());
  for (int index = 0; auto& path : paths)
    path = volume_path_of(record.spec(), index++);
  auto count = record.reservations().size();
  return join_words(paths, " and ")
         + (count == 1
              ? " on "
                  + record.reservations().begin()->second.place().hostname()
              : " of " + std::to_string(count) + " instances");
}

} // namespace

deleted_table::key deletion_key(const service_table& table,
                                const service_entry& service) {
  if (const auto* lock = table.lock_of(service))
    return {lock->record.version(), service.id};
  auto ended = table.ended_deployments.find(service.record.deployment());
  return {ended != table.ended_deployments.end() ? ended->second.version()
                                                 : table.newest_version,
          service.id};
}

DeletedRecord describe_deleted(const service_table& table,
                               const service_entry& service) {
  DeletedRecord record;
  record.set_id(service.id);
  // The original is older if the deletion has interrupted an upgrade.
  *record.mutable_spec()
    = service.target() != nullptr || service.history.empty()
        ? service.last_spec()
        : service.history.rbegin()->second;
  // With no version to compare, a canary would get all requests untested.
  if (service.target() == nullptr && record.spec().unproven())
    *record.mutable_spec() = service.record.original();
  use_reserved_sizes(table, *record.mutable_spec());
  for (const auto& id : table.reservations_of(service.id)) {
    auto kept = table.reservations.at(id);
    if (kept.state() == ReservationRecord::RELEASING
        || (kept.resources().empty() && !kept.restoring()))
      continue;
    keep_disk_volumes(kept);
    kept.clear_resources();
    kept.clear_planned();
    (*record.mutable_reservations())[id] = std::move(kept);
  }
  return record;
}

void remember_service(service_table& table, const service_entry& service) {
  if (is_restorable(service))
    table.deleted.add(deletion_key(table, service),
                      describe_deleted(table, service));
}

void remember_groups(service_table& table, const service_change& change,
                     timestamp version) {
  for (const auto& [id, dependencies] : change.groups) {
    auto group = table.groups.find(id);
    if (dependencies || group == table.groups.end()
        || group->second.dependencies().empty())
      continue;
    DeletedRecord record;
    *record.mutable_group()->mutable_dependencies()
      = group->second.dependencies();
    table.deleted.add({version, id}, std::move(record));
  }
}

std::map<deleted_table::key, DeletedRecord>
find_deleted(const service_table& table, const std::string& id) {
  auto is_meant = [&id, prefix = prefix_of(id)](const std::string& other) {
    return other == id || other.starts_with(prefix);
  };
  std::map<deleted_table::key, DeletedRecord> found;
  for (const auto& [name, record] : table.deleted.records())
    if (record.has_spec() && is_meant(name.second))
      found.emplace(name, record);
  for (const auto& [name, service] : table.services)
    if (service.target() == nullptr && is_meant(name) && is_restorable(service))
      found.emplace(deletion_key(table, service),
                    describe_deleted(table, service));
  return found;
}

restore_plan plan_restore(const service_table& table, const std::string& id,
                          std::optional<timestamp> version, findings& found) {
  restore_plan plan;
  auto deleted = find_deleted(table, id);
  std::erase_if(deleted, [&](const auto& entry) {
    if (version && entry.first.first != *version)
      return true;
    const auto* present = table.find(entry.first.second);
    auto is_taken = present != nullptr
                    && (present->target() != nullptr
                        || deletion_key(table, *present) != entry.first);
    if (is_taken)
      plan.taken.insert(present->id);
    return is_taken;
  });
  if (deleted.empty())
    return plan;
  plan.version = deleted.rbegin()->first.first;
  const deployment* lock = nullptr;
  for (auto& [name, record] : deleted) {
    if (name.first != plan.version) {
      if (!record.reservations().empty())
        found.warn(name.second, "was also deleted at " + format_time(name.first)
                                  + "; those volumes are not restored");
      continue;
    }
    // One that is still being deleted has its reservations.
    if (const auto* present = table.find(name.second))
      lock = table.lock_of(*present);
    else
      plan.reservations.insert(record.reservations().begin(),
                               record.reservations().end());
    yield_taken_ports(table, *record.mutable_spec(), found);
    plan.change.services[name.second] = record.spec();
    restore_parents(table, name.second, plan);
  }
  plan.change.force = only_deletes(table, lock);
  return plan;
}

restore_plan plan_takeover(const service_table& table, const std::string& id,
                           const std::string& heir,
                           std::optional<timestamp> version, findings& found) {
  restore_plan plan;
  auto require_absent = [&](const std::string& name) {
    return found.require(table.find(name) == nullptr, "/id",
                         "'" + name + "' exists; first run `agora app destroy "
                           + name + " --wait`, which retains its data");
  };
  const DeletedRecord* deleted = nullptr;
  for (const auto& [name, record] : table.deleted.records())
    if (record.has_spec() && name.second == id
        && name.first == version.value_or(name.first))
      deleted = &record;
  // Whoever renames a running app does not mean an earlier one with its id.
  if ((!version && !require_absent(id)) || !require_absent(heir))
    return plan;
  if (deleted == nullptr) {
    found.require(false, "/id",
                  "'" + id
                    + "' is no deleted app or pod; see `agora app deleted`");
    return plan;
  }
  plan.version = deleted->version();
  plan.former_id = id;
  auto& spec = plan.change.services[heir].emplace(deleted->spec());
  rename_service(spec, heir);
  yield_taken_ports(table, spec, found);
  inherit_reservations(*deleted, heir, plan);
  return plan;
}

void warn_of_retained_data(const service_table& table,
                           const service_change& change, const App& app,
                           findings& found) {
  auto warn = [&](const DeletedRecord& record, const std::string& options) {
    found.warn(app.id(),
               "starts without the data of the deleted " + record.id() + " ("
                 + retained_text(record)
                 + "), which stays until `agora volume purge`. To use it, run "
                   "`agora app restore "
                 + record.id() + options + "`, after `agora app destroy "
                 + app.id() + " --wait` if this is deployed");
  };
  const DeletedRecord* last = nullptr;
  for (const auto& [name, record] : table.deleted.records())
    if (!record.reservations().empty() && name.second == app.id())
      last = &record;
  if (last != nullptr)
    warn(*last, " --deleted-at " + format_time(last->version()));
  if (!is_resident(app))
    return;
  for (const auto& [id, spec] : change.services)
    if (const auto* old = spec ? nullptr : table.target_of(id);
        old != nullptr
        && std::ranges::count(old->app().container().volumes(),
                              app.container().volumes(0).container_path(),
                              &AppVolume::container_path)
             > 0)
      if (auto record = describe_deleted(table, *table.find(id));
          !record.reservations().empty())
        warn(record, " --as " + app.id());
}

} // namespace agora::service
