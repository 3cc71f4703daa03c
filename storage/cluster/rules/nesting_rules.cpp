// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/rules/nesting_rules.hpp"

#include "runtime/resources/role_name.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <algorithm>
#include <set>

namespace agora {

namespace {

bool is_tenant(const framework_record& framework) {
  return framework.lineage && framework.lineage->declaration().has_tenancy();
}

const framework_record* parent_of(const cluster_state& state,
                                  const framework_record& child) {
  return child.lineage ? state.find_framework(
           id_of<framework_id>(child.lineage->parent_id()))
                       : nullptr;
}

template <class Check>
status check_each_managed(const cluster_state& state, Check check) {
  status err;
  state.for_each_framework([&](const framework_record& one) {
    if (one.lineage && !one.has_ended())
      err = check(one, *one.lineage);
    return !err;
  });
  return err;
}

status check_within_parent(const framework_record& parent,
                           const v1::ChildFramework& child) {
  if (auto err = check_role_path(child.role()))
    return err;
  if (child.role() == "*" || is_scheduler_role(child.role()))
    return fail(errc::invalid_argument,
                "a managed framework cannot have the role " + child.role());
  auto own = parent.lineage ? std::vector{parent.lineage->declaration().role()}
                            : roles_of(parent.info);
  if (std::ranges::any_of(own, [&](const std::string& role) {
        return role == "*"
               || (is_within_role(child.role(), role)
                   && (!child.has_tenancy() || child.role() != role));
      }))
    return {};
  return fail(errc::invalid_argument,
              "role " + child.role() + " is not below its parent's role "
                + (own.empty() ? "(none)" : own.front()));
}

/// No other branch of the tree has its path, or shares a tenant's role.
status check_unique(const cluster_state& state, const framework_record& parent,
                    const v1::Lineage& added) {
  std::set<const framework_record*> ancestors;
  for (const auto* at = &parent; at != nullptr; at = parent_of(state, *at))
    ancestors.insert(at);
  const auto& child = added.declaration();
  return check_each_managed(
    state, [&](const framework_record& other, const v1::Lineage& its) {
      const auto& role = its.declaration().role();
      if (its.path() == added.path())
        return fail(errc::already_exists, "framework " + other.id.text()
                                            + " has the name " + its.path()
                                            + " already");
      if (!ancestors.contains(&other)
          && ((is_tenant(other) && is_within_role(child.role(), role))
              || (child.has_tenancy() && is_within_role(role, child.role()))))
        return fail(errc::already_exists, "role " + child.role()
                                            + " overlaps the role of framework "
                                            + its.path());
      return status{};
    });
}

result<v1::Lineage> place_child(const cluster_state& state,
                                const framework_record& parent,
                                const v1::ChildFramework& child) {
  if (check_role_path(child.name()) || child.name() == "*")
    return fail(errc::invalid_argument,
                "a child's name has the form of a role");
  if (auto err = check_within_parent(parent, child))
    return err;
  if (depth_of(parent) >= nesting_depth_limit)
    return fail(errc::limit_reached, "frameworks nest at most "
                                       + std::to_string(nesting_depth_limit)
                                       + " levels deep");
  if (auto err = can_subscribe(state, {}))
    return err;
  v1::Lineage made;
  made.mutable_parent_id()->set_value(parent.id.text());
  made.set_path(parent.lineage ? parent.lineage->path() + "/" + child.name()
                               : child.name());
  made.set_depth(depth_of(parent) + 1);
  *made.mutable_declaration() = child;
  // Frameworks other than tenants may share a role.
  made.set_scheduler_role(
    child.role() + std::string{scheduler_role_mark}
    + (child.has_tenancy()
         ? ""
         : "-" + std::to_string(state.next_framework_number())));
  if (auto err = check_role_path(made.scheduler_role()))
    return err;
  if (auto err = check_unique(state, parent, made))
    return err;
  return made;
}

result<v1::Lineage> change_child(v1::Lineage lineage,
                                 const v1::ChildFramework& child) {
  const auto& before = lineage.declaration();
  if (before.role() != child.role()
      || before.has_tenancy() != child.has_tenancy())
    return fail(errc::invalid_argument,
                lineage.path()
                  + " cannot change its role, or whether it is a tenant");
  *lineage.mutable_declaration() = child;
  return lineage;
}

result<role_config> config_of(const v1::ChildFramework::Tenancy& tenancy) {
  auto weight = weight_from_wire(tenancy.weight());
  auto guarantees = quantities_from_wire(tenancy.guarantees());
  auto limits = limits_from_wire(tenancy.limits());
  if (!weight || !guarantees)
    return std::move(weight ? guarantees.error() : weight.error());
  if (!limits)
    return std::move(limits.error());
  return role_config{*weight, std::move(*guarantees), std::move(*limits)};
}

/// A tenant passes on only what it is guaranteed itself. The sums are checked
/// with all other quota.
status check_guarantees_backed(const v1::ChildFramework& child,
                               const v1::Lineage& parent) {
  std::set<std::string> lacking;
  const auto& own = parent.declaration().tenancy().guarantees();
  for (const auto& wanted : child.tenancy().guarantees())
    if (auto found = own.find(wanted.first);
        wanted.second > 0 && (found == own.end() || found->second <= 0))
      lacking.insert(wanted.first);
  if (lacking.empty())
    return {};
  return fail(errc::invalid_argument,
              "tenant " + child.role() + " would be guaranteed "
                + *lacking.begin() + ", of which its parent " + parent.path()
                + " has no guarantee");
}

status add_tenant_role(const cluster_state& state,
                       const framework_record& parent, child_plan& plan) {
  const auto& child = plan.lineage.declaration();
  auto config = config_of(child.tenancy());
  if (!config)
    return std::move(config.error());
  if (parent.lineage)
    if (auto err = check_guarantees_backed(child, *parent.lineage))
      return err;
  if (auto known = parent.children.find(child.name());
      known != parent.children.end()) {
    for (const auto& entry : known->second->children)
      if (auto err = check_guarantees_backed(
            entry.second->lineage->declaration(), plan.lineage))
        return err;
  } else if (auto set = state.roles().find(child.role());
             set != state.roles().end() && set->second != *config) {
    return fail(errc::already_exists,
                "role " + child.role()
                  + " has a weight or a quota already; give the tenant the "
                    "same, or remove it");
  }
  plan.roles[child.role()] = std::move(*config);
  return {};
}

bool is_kept_for_scheduler(const cluster_state& state, std::string_view role) {
  for (; is_scheduler_role(role); role = parent_role(role))
    if (auto config = state.roles().find(role);
        config != state.roles().end() && config->second.is_for_scheduler)
      return true;
  return false;
}

bool has_live_scheduler(const cluster_state& state,
                        const framework_record& child) {
  const auto& tasks = parent_of(state, child)->tasks;
  auto last = tasks.find(child.lineage->scheduler_task().value());
  return last != tasks.end() && !last->second.terminal()
         && !last->second.kill_requested;
}

void add_subtree(const framework_record& top, std::vector<framework_id>& all) {
  for (const auto& entry : top.children)
    add_subtree(*entry.second, all);
  all.push_back(top.id);
}

} // namespace

result<child_plan> plan_child(const cluster_state& state,
                              const cluster::ChildSet& change) {
  auto id = id_of<framework_id>(change.parent_id());
  if (auto err = holds_framework(state, id, change.incarnation()))
    return err;
  const auto& parent = *state.find_framework(id);
  const auto& child = change.child();
  auto known = parent.children.find(child.name());
  if (known != parent.children.end() && known->second->is_ending())
    return fail(errc::conflict, "child " + child.name() + " is still ending");
  auto lineage = known != parent.children.end()
                   ? change_child(*known->second->lineage, child)
                   : place_child(state, parent, child);
  if (!lineage)
    return std::move(lineage.error());
  child_plan plan{std::move(*lineage), {}};
  auto room = quantities_from_wire(child.scheduler_resources());
  if (!room)
    return std::move(room.error());
  plan.roles[plan.lineage.scheduler_role()]
    = {.guarantees = std::move(*room), .is_for_scheduler = true};
  if (child.has_tenancy())
    if (auto err = add_tenant_role(state, parent, plan))
      return err;
  auto after = plan.roles;
  after.insert(state.roles().begin(), state.roles().end());
  if (after.size() > state.limits().configured_roles)
    return fail(errc::limit_reached, "too many roles have a weight or a quota");
  if (auto err = check_quota_change(state, after, plan.lineage.scheduler_role(),
                                    change.force()))
    return fail(code_of(err),
                text_of(err) + " (schedulers count as guarantees)");
  return plan;
}

status check_nested_roles(const cluster_state& state,
                          const v1::FrameworkInfo& info) {
  const auto* known = state.find_framework(id_of<framework_id>(info.id()));
  for (const auto& role : roles_of(info)) {
    if (known != nullptr && known->lineage
        && !is_within_role(role, known->lineage->declaration().role()))
      return fail(errc::invalid_argument,
                  "role " + role + " is outside of role "
                    + known->lineage->declaration().role()
                    + ", which the parent of " + known->lineage->path()
                    + " has given it");
    if (is_kept_for_scheduler(state, role)
        && (known == nullptr
            || std::ranges::none_of(known->children, [&](const auto& entry) {
                 return entry.second->lineage->scheduler_role() == role;
               })))
      return fail(errc::invalid_argument,
                  "role " + role + " is kept for a managed scheduler");
  }
  return {};
}

status check_scheduler_task(const cluster_state& state,
                            const v1::FrameworkID& framework,
                            const std::string& task) {
  const auto* known = state.find_framework(id_of<framework_id>(framework));
  auto is_managed = known != nullptr && known->lineage && !known->has_ended();
  if (task.empty())
    return is_managed && has_live_scheduler(state, *known)
             ? fail(errc::conflict,
                    "framework " + framework.value()
                      + " is managed, and its parent runs its scheduler")
             : status{};
  auto fenced = [&](const char* why) {
    return fail(errc::stale_incarnation,
                "task " + task.substr(0, object_id_bytes)
                  + " cannot be the scheduler of framework " + framework.value()
                  + ": " + why);
  };
  if (!is_managed)
    return fenced("that is no managed framework");
  const auto& tasks = parent_of(state, *known)->tasks;
  auto own = tasks.find(task);
  if (own == tasks.end() || own->second.terminal()
      || own->second.kill_requested)
    return fenced("it has ended, or is being killed");
  if (own->second.role.text() != known->lineage->scheduler_role())
    return fenced("it does not run in the scheduler's role");
  auto last = tasks.find(known->lineage->scheduler_task().value());
  if (last != tasks.end() && own->second.launch < last->second.launch)
    return fenced("a newer one has subscribed");
  return {};
}

status check_not_managed(const cluster_state& state, const std::string& role) {
  return check_each_managed(
    state, [&](const framework_record& one, const v1::Lineage& its) {
      if (is_tenant(one) && its.declaration().role() == role)
        return fail(errc::conflict,
                    "role " + role
                      + " belongs to a tenant; use `agora tenant update "
                      + its.path() + "`");
      if (is_within_role(role, its.scheduler_role()))
        return fail(errc::conflict, "role " + role
                                      + " is kept for the scheduler of "
                                      + its.path());
      return status{};
    });
}

std::vector<framework_id> subtree_of(const framework_record& top) {
  std::vector<framework_id> all;
  add_subtree(top, all);
  return all;
}

bool belongs_to_tenant(const cluster_state& state,
                       const framework_record& framework) {
  // A tenant's role has a configuration.
  if (state.roles().empty())
    return false;
  auto roles = roles_of(framework.info);
  auto found = false;
  state.for_each_framework([&](const framework_record& one) {
    found = is_tenant(one) && !one.has_ended()
            && std::ranges::any_of(roles, [&](const std::string& role) {
                 return is_within_role(role, one.lineage->declaration().role());
               });
    return !found;
  });
  return found;
}

} // namespace agora
