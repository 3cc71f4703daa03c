// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/master_objects.hpp"

#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_keys.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "runtime/resources/role_config.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/policy_rules.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include "agora/service/definitions.pb.h"

#include <algorithm>

namespace agora {

namespace {

json_value without_empty_lists(const google::protobuf::Message& message) {
  auto members = service::write_definition(message).members();
  std::erase_if(members, [](const json_object::value_type& member) {
    return !member.second.is<bool>() && service::is_blank(member.second);
  });
  return members;
}

json_value policy_fields(session::TaskPolicy policy) {
  policy.clear_role();
  policy.clear_from_upgrade();
  if (!policy.privileged())
    policy.clear_privileged();
  return without_empty_lists(policy);
}

/// A role has the keys that a tenant has for its share.
service::Tenant share_of(const role_config& config) {
  service::Tenant share;
  amounts_to_wire(config.guarantees, *share.mutable_guarantees());
  amounts_to_wire(config.limits, *share.mutable_limits());
  if (config.weight_milli != role_config::default_weight_milli)
    share.set_weight(static_cast<double>(config.weight_milli) / 1000);
  return share;
}

template <class Share>
result<role_config> config_of(const Share& share) {
  auto weight = weight_from_wire(share.has_weight() ? share.weight() : 1);
  auto guarantees = quantities_from_wire(share.guarantees());
  auto limits = limits_from_wire(share.limits());
  if (!weight || !guarantees || !limits)
    return !weight  ? weight.error()
           : limits ? guarantees.error()
                    : limits.error();
  return role_config{*weight, std::move(*guarantees), std::move(*limits)};
}

role_configs configs_of(const master_facts& facts) {
  role_configs all;
  for (const auto& role : facts.roles.roles())
    if (auto config = config_of(role); config && *config != role_config{})
      all[role.name()] = std::move(*config);
  return all;
}

/// What the masters guarantee to a tenant's scheduler, out of the tenant's
/// quota. Its parent reports the errors of the definition.
quantities scheduler_room(json_value tenant) {
  service::set_framework_defaults(tenant.set("tenant", json_object{}));
  service::App app;
  app.set_id("/");
  service::findings ignored;
  json_object sizes;
  for (const auto* key : {"cpus", "mem", "disk", "gpus", "instances"})
    sizes.emplace_back(key, tenant[key]);
  service::read_definition(sizes, app, "", ignored);
  auto room
    = quantities_from_wire(service::declaration_of(app).scheduler_resources());
  return room ? *room : quantities{};
}

status check_settable(const std::string& role, const master_facts& facts) {
  if (is_scheduler_role(role)
      || std::ranges::any_of(facts.tenant_roles, [&](const auto& entry) {
           return entry.second == role;
         }))
    return fail(errc::conflict,
                "its share belongs in the definition of its tenant");
  if (!is_within_role(role, facts.scope))
    return fail(errc::conflict, "is not below role " + facts.scope);
  return check_role_path(role);
}

class master_planner {
public:
  master_planner(master_facts facts, bool force)
    : facts_(std::move(facts)),
      force_(force),
      before_(configs_of(facts_)),
      after_(before_) {
    for (auto& one : master_objects(facts_))
      unnamed_[one.name()] = one;
  }

  void add_tenant(const std::string& role, site_object tenant) {
    if (tenant.fields.is_null()) {
      std::erase_if(after_, [&](const auto& entry) {
        return is_within_role(entry.first, role);
      });
      std::erase_if(facts_.tenant_roles, [&](const auto& entry) {
        return is_within_role(entry.second, role);
      });
      return;
    }
    facts_.tenant_roles[tenant.path()] = role;
    // The tenant takes the role over.
    unnamed_.erase(site_object{"role", role}.name());
    json_object share;
    for (const auto* key : {"weight", "guarantees", "limits"})
      share.emplace_back(key, tenant.fields[key]);
    auto scheduler = role + std::string{scheduler_role_mark};
    after_[scheduler].guarantees = scheduler_room(tenant.fields);
    tenant.fields = std::move(share);
    read_share(role, tenant);
    if (after_[scheduler] != before_[scheduler])
      changed_[role] = tenant;
  }

  /// @param object With null fields, it returns to the defaults.
  void add(const site_object& object) {
    auto known = unnamed_.extract(object.name());
    auto before = known ? known.mapped().fields : json_value{};
    master_edit edit{object, {}, {}};
    auto after = object.kind == "role" ? read_role(edit) : read_policy(edit);
    if (to_json(before.members()) == to_json(after))
      return;
    edit.change
      = service::object_change(object.kind, object.id, before,
                               object.fields.is_null() ? json_value{} : after);
    plan_.edits.push_back(std::move(edit));
  }

  void prune() {
    for (const auto& entry : std::map{unnamed_})
      add({entry.second.kind, entry.second.id, {}});
  }

  master_plan finish() {
    auto effective = effective_guarantees(after_);
    for (const auto& [role, object] : changed_)
      note(object, check_quota_tree(after_, role, effective));
    check_role_count();
    if (!force_) {
      check_capacity();
      check_consumption();
    }
    return std::move(plan_);
  }

private:
  void note(const site_object& object, const status& bad) {
    if (bad)
      plan_.errors.push_back(object.message(text_of(bad)));
  }

  /// An unknown key is an error here: a typo would lift a limit.
  /// @param unused Keys of the message that the object does not have.
  void read_strictly(const site_object& object, google::protobuf::Message& to,
                     std::initializer_list<std::string> unused) {
    service::findings found;
    service::warn_of_repeated_keys(object.fields, found);
    service::read_definition(object.fields.members(), to, "", found);
    for (const auto& key : unused)
      found.require(object.fields[key].is_null(), "/" + key, "unknown key");
    for (const auto& error : found.errors)
      plan_.errors.push_back(object.message(error.path + ": " + error.text));
    constexpr std::string_view lenience = ", ignored";
    for (auto& text : found.warnings) {
      if (auto at = text.find(lenience); at != std::string::npos)
        text.erase(at, lenience.size());
      plan_.errors.push_back(object.message(text));
    }
  }

  const role_config& read_share(const std::string& role,
                                const site_object& object) {
    service::Tenant share;
    read_strictly(object, share, {"servicePorts", "force"});
    if (auto config = config_of(share))
      after_[role] = std::move(*config);
    else
      note(object, config.error());
    if (after_[role] != before_[role])
      changed_[role] = object;
    return after_[role];
  }

  json_value read_role(master_edit& edit) {
    const auto& role = edit.object.id;
    note(edit.object, check_settable(role, facts_));
    const auto& after = read_share(role, edit.object);
    const auto& before = before_[role];
    if (role == "*" && after.has_quota())
      plan_.errors.push_back(edit.object.message("cannot have a quota"));
    auto share = share_of(after);
    if (after.guarantees != before.guarantees
        || after.limits != before.limits) {
      auto& quota = *edit.requests.emplace_back().mutable_set_quota();
      quota.set_role(role);
      *quota.mutable_guarantees() = share.guarantees();
      *quota.mutable_limits() = share.limits();
      // A tenant may cancel its deployments, but may not force a quota.
      quota.set_force(force_ && facts_.scope.empty());
    }
    if (after.weight_milli != before.weight_milli) {
      auto& weight = *edit.requests.emplace_back().mutable_set_weight();
      weight.set_role(role);
      weight.set_weight(share.weight());
    }
    return without_empty_lists(share);
  }

  json_value read_policy(master_edit& edit) {
    auto& change = *edit.requests.emplace_back().mutable_change_policy();
    auto& policy = *change.mutable_policy();
    read_strictly(edit.object, policy, {"role", "fromUpgrade"});
    policy.set_role(edit.object.id);
    if (!policy.privileged())
      policy.clear_privileged();
    const auto& type = *session::TaskPolicy::descriptor();
    for (int i = 0; i < type.field_count(); ++i)
      if (const auto& name = type.field(i)->name();
          name != "role" && name != "from_upgrade")
        change.add_fields(name);
    note(edit.object, check_policy(policy));
    note(edit.object, check_changed_fields(change));
    if (needs_security(policy) && !facts_.is_secure)
      plan_.errors.push_back(edit.object.message("needs a secure cluster"));
    return policy_fields(policy);
  }

  void check_role_count() {
    auto count = [](const role_configs& roles) {
      return static_cast<size_t>(
        std::ranges::count_if(roles, [](const auto& entry) {
          return entry.second != role_config{};
        }));
    };
    if (auto limit = cluster_limits{}.configured_roles;
        count(after_) > std::max(limit, count(before_)))
      plan_.errors.push_back(std::to_string(count(after_))
                             + " roles would have a weight or a quota; the "
                               "limit is "
                             + std::to_string(limit));
  }

  void check_capacity() {
    auto allowed = facts_.capacity;
    allowed += effective_guarantees(before_)[""].minus_saturated(allowed);
    auto excess = effective_guarantees(after_)[""].minus_saturated(allowed);
    if (!excess.empty())
      plan_.errors.push_back("the guarantees would exceed the cluster by "
                             + to_string(excess)
                             + "; use --force to set them anyway");
  }

  void check_consumption() {
    for (const auto& role : facts_.roles.roles()) {
      auto consumed = quantities_from_wire(role.consumed());
      if (!consumed || !changed_.contains(role.name()))
        continue;
      const auto& old = before_[role.name()].limits;
      for (const auto& [name, limit] : after_[role.name()].limits)
        if (consumed->milli(name) > limit
            && (!old.contains(name) || old.at(name) > limit))
          plan_.errors.push_back(changed_[role.name()].message(
            "consumes more " + name
            + " than this limit; use --force to set it anyway"));
    }
  }

  master_facts facts_;
  bool force_;
  role_configs before_;
  role_configs after_;
  /// What the masters have and the site has not named yet, by name.
  std::map<std::string, site_object> unnamed_;
  /// By role: the object that changes its share.
  std::map<std::string, site_object> changed_;
  master_plan plan_;
};

} // namespace

site_objects master_objects(const master_facts& facts) {
  site_objects objects;
  for (const auto& [role, config] : configs_of(facts))
    if (!check_settable(role, facts))
      objects.push_back({"role", role, without_empty_lists(share_of(config))});
  for (const auto& policy : facts.policies)
    objects.push_back({"policy", policy.role(), policy_fields(policy)});
  return objects;
}

master_plan plan_masters(const site_objects& wanted,
                         const std::map<std::string, site_object>& tenants,
                         const master_facts& facts, bool prune, bool force) {
  master_planner planner{facts, force};
  for (const auto& [role, tenant] : tenants)
    planner.add_tenant(role, tenant);
  for (const auto& object : wanted)
    planner.add(object);
  if (prune)
    planner.prune();
  return planner.finish();
}

} // namespace agora
