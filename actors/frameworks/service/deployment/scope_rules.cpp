// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/scope_rules.hpp"

#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/definition/task_scope.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/state/network_membership.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::service {

namespace {

const char* noun_of(const App& app) {
  return app.has_tenant()    ? "a tenant"
         : is_framework(app) ? "a framework"
                             : "an app";
}

void check_framework(const App& app, const service_scope& scope,
                     findings& found) {
  constexpr size_t path_bytes = 200;
  auto path = scope.path.empty() ? app.id().substr(1) : scope.path + app.id();
  found.require(path.size() <= path_bytes, "/id",
                "has more than 200 characters with the names of its ancestors");
  found.require(framework_name_of(path) != scope.name, "/id",
                "'" + path + "' is the name of the root");
}

/// @param known Null for a new service.
std::vector<const App*> stored_apps(const service_entry* known) {
  if (known == nullptr)
    return {};
  return {&known->record.target().app(), &known->record.original().app()};
}

} // namespace

void fit_into_scope(Spec& spec, const service_change& change,
                    const service_table& table, findings& found) {
  const auto& scope = table.scope;
  auto& app = *spec.mutable_app();
  auto is_confined = scope.role != "*";
  if (is_framework(app) && app.role() == "*")
    app.set_role(is_confined ? scope.role + app.id() : app.id().substr(1));
  else if (is_confined
           && (app.role() == "*"
               || (is_resident(app) && app.role() == default_resident_role)))
    app.set_role(scope.role);
  use_volume_role(app, scope.role, "", found);
  if (spec.has_pod())
    spec.mutable_pod()->set_role(app.role());
  const task_scope of_tasks{scope.path, scope.role, scope.default_network};
  validate_scope_role(app, of_tasks, "", found);
  const auto* known = table.find(app.id());
  if (has_named_network(app)) {
    if (use_default_network(app, of_tasks, "", found) && spec.has_pod())
      *spec.mutable_pod()->mutable_networks() = app.networks();
    found.require(!is_on_cluster_network(app) || fits_network_keys(spec), "/id",
                  "may have 180 characters on the cluster network, and 186 "
                  "with the name of a pod's container");
    if (!change.policies_change)
      validate_network_policy(app, stored_apps(known), scope.allowed_networks,
                              "", found);
  }
  found.require(
    !is_scheduler_role(app.role())
      || (known != nullptr && known->last_spec().app().role() == app.role()),
    "/role", "is kept for a managed scheduler");
  if (known == nullptr) {
    if (is_framework(app)
        && found.require(scope.runs_frameworks(), "/failover",
                         "only a root runs frameworks and tenants; start this "
                         "one with --root"))
      check_framework(app, scope, found);
    return;
  }
  const auto& before = known->last_spec().app();
  found.require(noun_of(before) == std::string_view{noun_of(app)}, "/id",
                "'" + app.id() + "' is " + noun_of(before));
  found.require(!is_framework(before) || before.role() == app.role(), "/role",
                "'" + app.id() + "' has tasks in role " + before.role()
                  + ", and must keep it");
}

void check_removal(const service_change& change, const service_table& table,
                   const std::string& id, findings& found) {
  // Its data could not be restored without the record of its deletion.
  found.require(!table.deleted.is_full() || table.reservations_of(id).empty(),
                "/id",
                "too many deleted apps with volumes are kept; make room with "
                "`agora app deleted` and `agora app forget`");
  // Its owner would bring it back, after an outage.
  if (const auto* spec = table.target_of(id);
      spec != nullptr && !change.force
      && spec->app().labels().contains(owner_label))
    found.require(false, "/id",
                  deletion_by_owner(spec->app().labels().at(owner_label), id));
  auto child = table.children.find(id);
  if (change.removes_frameworks || child == table.children.end()
      || table.target_of(id) == nullptr)
    return;
  const auto& app = table.target_of(id)->app();
  found.require(false, "/id",
                "'" + id + "' is " + noun_of(app) + "; `agora "
                  + (app.has_tenant() ? "tenant" : "framework")
                  + " remove` ends it with its tasks");
}

} // namespace agora::service
