// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/change_limits.hpp"

#include "actors/frameworks/definition/api/scheduler_totals.hpp"
#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/contract/project_definitions.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// A record holds two specs, and is written whole at each step of a deployment.
constexpr size_t spec_bytes_limit = size_t{100} << 10;
constexpr size_t group_change_bytes_limit = size_t{200} << 10;
/// Below what a master allows a framework, which also needs the roles of
/// services that are being deleted.
constexpr size_t roles_limit = scheduler_roles_limit;

constexpr size_t objects_limit = 50'000;
constexpr size_t all_bytes_limit = size_t{256} << 20;
constexpr size_t all_group_bytes_limit = size_t{32} << 20;

/// See records_per_instance().
constexpr size_t most_records_per_instance = 3;
constexpr size_t instance_record_bytes = 512;

/// An upper bound of what a change writes, and the totals after it.
class change_estimate {
public:
  explicit change_estimate(const service_table& table)
    : instances(table.total().instances),
      objects(table.services.size() + table.groups.size()),
      table_(table) {
    // nop
  }

  void add_service(const std::string& id, const Spec* spec) {
    constexpr size_t record_overhead = 100;
    const auto* service = table_.find(id);
    const auto* lock = service != nullptr ? table_.lock_of(*service) : nullptr;
    auto size = spec != nullptr ? spec->ByteSizeLong() : 0;
    size_t before = 0;
    if (service != nullptr) {
      before = std::max(
        service->record.target().ByteSizeLong(),
        lock != nullptr ? service->record.original().ByteSizeLong() : 0);
      instances -= service->target() != nullptr
                     ? service->target()->app().instances()
                     : 0;
    }
    // Target, original and a version; the key of the oldest version.
    bytes += size + before + std::max(size, before) + 3 * id.size()
             + record_overhead;
    writes += 3;
    if (lock != nullptr && cancelled_.insert(lock).second) {
      bytes += 2 * record_overhead;
      writes += 2;
    }
    instances += spec != nullptr ? spec->app().instances() : 0;
    objects += service == nullptr ? 1 : 0;
    touch_group(parent_of(id));
  }

  void add_group(const std::string& id,
                 const std::vector<std::string>& dependencies) {
    auto before = table_.groups.find(id);
    objects += before == table_.groups.end() ? 1 : 0;
    group_bytes += id.size() + 10;
    group_bytes
      += before != table_.groups.end() ? before->second.ByteSizeLong() : 0;
    for (const auto& dependency : dependencies)
      group_bytes += dependency.size() + 3;
    touch_group(id);
  }

  size_t bytes = 0;
  /// The part of them that is for projects' apps and releases.
  size_t project_bytes = 0;
  size_t writes = 0;
  /// Of the changed groups, before and after.
  size_t group_bytes = 0;
  size_t instances;
  size_t objects;

private:
  /// Each change adds a version to all groups above it.
  void touch_group(const std::string& id) {
    if (!touched_.insert(id).second)
      return;
    auto group = table_.groups.find(id);
    bytes
      += id.size() + 20
         + (group != table_.groups.end() ? group->second.ByteSizeLong() : 0);
    ++writes;
    touch_group(parent_of(id));
  }

  const service_table& table_;
  std::set<std::string> touched_;
  std::set<const deployment*> cancelled_;
};

size_t stored_group_bytes(const service_table& table) {
  size_t bytes = 0;
  for (const auto& entry : table.groups)
    bytes += entry.second.ByteSizeLong();
  return bytes;
}

/// Whether it only scales down, or returns to a configuration that was
/// accepted. That must be possible in a full state.
bool is_retreat(const Spec& spec, const service_entry* service) {
  return service != nullptr && service->find_config(spec.config()) != nullptr
         && spec.app().instances()
              <= std::max(service->record.target().app().instances(),
                          service->record.original().app().instances());
}

/// Itself, its place on the cluster network, and its reservation.
size_t records_per_instance(const App& app) {
  return 1 + (is_on_cluster_network(app) ? 1 : 0) + (is_resident(app) ? 1 : 0);
}

/// The records of the instances that are yet to be launched. Those of a changed
/// service may all run beside their predecessors.
size_t unwritten_records(const service_change& change,
                         const service_table& table) {
  size_t records = 0;
  for (const auto& [id, spec] : change.services)
    if (spec)
      records += records_per_instance(spec->app()) * spec->app().instances();
  for (const auto& [id, service] : table.services)
    if (const auto& app = service.record.target().app();
        app.instances() > service.instances.size()
        && !change.services.contains(id))
      records += records_per_instance(app)
                 * (app.instances() - service.instances.size());
  return records;
}

bool is_of_project(const Spec* spec) {
  return spec != nullptr && spec->app().labels().contains(project_member_label);
}

/// A release cannot be split, so only a project's change may need a journal.
void check_change_size(const change_estimate& estimate,
                       const kit::state_budget& budget, findings& found) {
  auto bytes = estimate.bytes + 2 * estimate.group_bytes;
  found.require(bytes - estimate.project_bytes <= kit::atomic_change_limit.bytes
                  && estimate.writes <= kit::atomic_change_limit.keys
                  && estimate.group_bytes <= group_change_bytes_limit,
                "/", "the change is too large for one request; split it");
  if (!found.errors.empty() || bytes <= kit::atomic_change_limit.bytes)
    return;
  if (bytes > budget.change_limit())
    found.require(false, "/", project_too_large_text(budget));
  else if (auto full = budget.check_reserve({estimate.writes, bytes}))
    found.require(false, "/", text_of(full));
}

/// An accepted change must be able to launch all its instances.
status check_state_room(const service_change& change,
                        const service_table& table,
                        const change_estimate& estimate) {
  auto check_with = [&](size_t records) {
    return table.budget().check_new_work(
      {estimate.writes + records,
       estimate.bytes + records * instance_record_bytes});
  };
  // Only a scheduler that is near its limit pays for a walk of all services.
  if (!check_with(most_records_per_instance * estimate.instances))
    return {};
  return check_with(unwritten_records(change, table));
}

} // namespace

size_t project_bytes_in(const kit::state_budget& budget) {
  // A release writes the old and the new definitions of each app twice, and
  // up to three records of releases. The rest is for the keys' defaults.
  constexpr auto copies = kit::journaled_change_limit / project_bytes_limit;
  static_assert(copies >= 12);
  return budget.change_limit() / copies;
}

std::string project_too_large_text(const kit::state_budget& budget) {
  auto bytes = project_bytes_in(budget);
  return "a project's definitions may have " + std::to_string(bytes >> 10)
         + " KiB"
         + (bytes < project_bytes_limit
              ? " here; raise `agora tenant update --scheduler-mem`, or the "
                "masters' keyed-framework-state-limit"
              : "");
}

size_t instances_that_fit(const service_table& table, size_t wanted) {
  auto used = std::min(table.total().instances, all_instances_limit);
  auto count = std::min(wanted, all_instances_limit - used);
  for (; count > 0; count /= 2)
    if (auto records = count * most_records_per_instance;
        !table.budget().check_new_work(
          {records, records * instance_record_bytes}))
      break;
  return count;
}

void check_change_limits(const service_change& change,
                         const service_table& table, findings& found) {
  change_estimate estimate{table};
  auto roles = table.role_users();
  auto grows = false;
  auto adds_work = false;
  auto adds_dependencies = false;
  estimate.bytes = estimate.project_bytes = change.release_bytes.value_or(0);
  for (const auto& [id, spec] : change.services) {
    found.require(!spec || spec->ByteSizeLong() <= spec_bytes_limit, "/",
                  "the definition of '" + id + "' is larger than 100 KiB");
    auto earlier_bytes = estimate.bytes;
    estimate.add_service(id, spec ? &*spec : nullptr);
    estimate.bytes += spec && change.release_bytes ? spec->ByteSizeLong() : 0;
    if (is_of_project(spec ? &*spec : table.target_of(id)))
      estimate.project_bytes += estimate.bytes - earlier_bytes;
    grows = grows || spec;
    adds_work = adds_work || (spec && !is_retreat(*spec, table.find(id)));
    if (spec && !spec->app().has_failover())
      roles.try_emplace(spec->app().role());
  }
  for (const auto& [id, dependencies] : change.groups) {
    estimate.add_group(id, dependencies.value_or(std::vector<std::string>{}));
    grows = grows || dependencies;
    adds_work = adds_work || (dependencies && !table.groups.contains(id));
    adds_dependencies
      = adds_dependencies || (dependencies && !dependencies->empty());
  }
  check_change_size(estimate, table.budget(), found);
  found.require(roles.size() <= roles_limit, "/role",
                "all services together may have " + std::to_string(roles_limit)
                  + " roles");
  found.require(estimate.instances
                  <= std::max(all_instances_limit, table.total().instances),
                "/instances",
                "all services together may have "
                  + std::to_string(all_instances_limit) + " instances");
  found.require((!grows
                 || (estimate.objects <= objects_limit
                     && table.total().bytes <= all_bytes_limit))
                  && (!adds_dependencies
                      || stored_group_bytes(table) <= all_group_bytes_limit),
                "/", "the framework holds as many definitions as it can");
  if (auto full = adds_work && found.errors.empty()
                    ? check_state_room(change, table, estimate)
                    : status{})
    found.require(false, "/", text_of(full));
}

} // namespace agora::service
