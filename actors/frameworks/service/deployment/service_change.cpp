// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/service_change.hpp"

#include "actors/frameworks/definition/declared_keys.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/codec/extension_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/deployment/autoscaled_count.hpp"
#include "actors/frameworks/service/deployment/change_limits.hpp"
#include "actors/frameworks/service/deployment/image_pins.hpp"
#include "actors/frameworks/service/deployment/port_assigner.hpp"
#include "actors/frameworks/service/deployment/restore_planner.hpp"
#include "actors/frameworks/service/deployment/rollout_planner.hpp"
#include "actors/frameworks/service/deployment/scope_rules.hpp"
#include "actors/frameworks/service/deployment/size_guard.hpp"
#include "actors/frameworks/service/deployment/volume_changes.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/image_volumes.hpp"
#include "actors/frameworks/service/model/pinned_images.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/state/access_edits.hpp"
#include "actors/frameworks/service/state/orphans.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

namespace agora::service {

namespace {

void stamp(Spec& spec, const service_entry* service, bool restart,
           timestamp version) {
  const auto* before = service != nullptr ? service->target() : nullptr;
  auto is_same = before != nullptr && is_same_config(*before, spec);
  // A rollback, a restart or a scale names a configuration, and keeps its mark.
  if (!spec.has_config() && spec.app().has_canary()
      && (!is_same || before->unproven()))
    spec.set_unproven(true);
  if (restart)
    spec.set_config(version);
  else if (!spec.has_config() && is_same)
    spec.set_config(before->config());
  else if (!spec.has_config())
    spec.set_config(service != nullptr && service->record.has_original()
                        && is_same_config(service->record.original(), spec)
                      ? service->record.original().config()
                      : version);
  // Only a changed definition gets the check, so a deployment tries it first.
  const auto* earlier = is_same || service == nullptr
                          ? before
                          : service->find_config(spec.config());
  if (earlier != nullptr || spec.config() == version)
    spec.set_exclusive_ports(earlier == nullptr || earlier->exclusive_ports());
  spec.set_version(version);
  spec.set_scaled_at(version);
  spec.set_configured_at(before != nullptr && before->config() == spec.config()
                           ? before->configured_at()
                           : version);
}

/// Decides whether a version, which has no stamp yet, is a new release.
void mark_preparation(Spec& spec, const service_entry* service,
                      timestamp version) {
  if (spec.app().before().empty() && spec.app().after_jobs().empty())
    return;
  // A rollback or a restart names a configuration, and keeps its mark.
  auto is_needed = !spec.has_config() || spec.has_preparation();
  spec.clear_preparation();
  if (is_needed && service != nullptr) {
    const auto& present = service->record.target();
    const auto& original = service->record.original();
    if (is_same_config(present, spec)) {
      if (is_unprepared(present))
        return spec.mutable_preparation()->CopyFrom(present.preparation());
      is_needed = present.has_preparation();
    } else if (spec.has_config()) {
      is_needed = std::ranges::none_of(service->history, [&](const auto& kept) {
        return kept.second.config() == spec.config()
               && !kept.second.has_preparation();
      });
    } else if (is_unprepared(present) && is_same_config(original, spec)) {
      is_needed = original.has_preparation();
    }
  }
  if (!is_needed)
    return;
  spec.mutable_preparation()->set_release(version);
  spec.mutable_preparation()->set_step(spec.app().after_jobs().empty() ? 1 : 0);
}

/// An equal definition still has something to do if its instances are not
/// there, as after a cancelled deployment.
bool changes_nothing(const service_table& table, const std::string& id,
                     const std::optional<Spec>& spec, timestamp now) {
  const auto* before = table.target_of(id);
  if (before == nullptr || !spec)
    return before == nullptr && !spec;
  const auto& service = *table.find(id);
  return is_same_target(*before, *spec) && table.lock_of(service) == nullptr
         && !is_unprepared(*before)
         && (service.record.has_asleep_since()
             || plan_service(final_goal(service), service, now).converged);
}

bool will_exist(const service_change& change, const service_table& table,
                const std::string& id) {
  auto changed = change.services.find(id);
  return changed != change.services.end() ? changed->second.has_value()
                                          : table.target_of(id) != nullptr;
}

bool will_hold_services(const service_change& change,
                        const service_table& table, const std::string& group) {
  return std::ranges::any_of(entries_below(table.services, group),
                             [&](const auto& entry) {
                               return will_exist(change, table, entry.first);
                             });
}

/// Adds the missing groups above `id`, none of which may be a service.
void add_parents(service_change& change, const service_table& table,
                 const std::string& id, findings& found) {
  auto conflict = "'" + id + "' cannot lie below the service '";
  for (auto group = parent_of(id); group != "/"; group = parent_of(group)) {
    found.require(!will_exist(change, table, group), "/id",
                  conflict + group + "'");
    auto named = change.groups.find(group);
    if (named == change.groups.end() && !table.groups.contains(group))
      change.groups[group].emplace();
    else if (named != change.groups.end() && !named->second)
      change.groups.erase(named);
  }
}

void check_tree(service_change& change, const service_table& table,
                findings& found) {
  // A rollback removes the groups that it created, unless others use them.
  std::erase_if(change.groups, [&](const auto& entry) {
    return !entry.second
           && (will_hold_services(change, table, entry.first)
               || std::ranges::any_of(entries_below(table.groups, entry.first),
                                      [&](const auto& below) {
                                        return !change.groups.contains(
                                          below.first);
                                      }));
  });
  for (const auto& [id, dependencies] : std::map{change.groups}) {
    if (!dependencies)
      continue;
    found.require(!will_exist(change, table, id), "/id",
                  "'" + id + "' is a service");
    add_parents(change, table, id, found);
  }
  for (const auto& [id, spec] : change.services) {
    if (!spec)
      continue;
    const auto* before = table.target_of(id);
    found.require(before == nullptr || before->has_pod() == spec->has_pod(),
                  "/id",
                  "'" + id + "' is " + (spec->has_pod() ? "an app" : "a pod"));
    add_parents(change, table, id, found);
    // An empty group gives way.
    if (table.groups.contains(id)
        && found.require(!will_hold_services(change, table, id), "/id",
                         "'" + id + "' is a group that is not empty")) {
      found.warn(id, "replaces the empty group with this id");
      change.groups[id].reset();
      for (const auto& entry : entries_below(table.groups, id))
        change.groups[entry.first].reset();
    }
  }
}

/// @param before Null for a new service.
void validate_change(const Spec* before, const Spec& after, findings& found) {
  found.require(!after.inferred(), "/id",
                "the restore has lost the definition of '" + after.app().id()
                  + "'; deploy its file");
  if (before == nullptr)
    return validate_extension_change(nullptr, after.app(), found);
  auto app = before->inferred() ? complete_inferred(*before, after.app())
                                : before->app();
  validate_extension_change(&app, after.app(), found);
}

bool loses_domain(const App& before, const App& after) {
  for (int i = 0; i < before.port_definitions_size(); ++i)
    if (!domains_of(before, i).empty() && domains_of(after, i).empty())
      return true;
  return false;
}

/// A typo in `domains` must not take a site off the balancers.
void check_ignored_parts(const service_change& change,
                         const service_table& table, findings& found) {
  for (const auto& [key, warning] : change.ignored) {
    std::string loser;
    for (const auto& [id, spec] : change.services)
      if (const auto* before = table.target_of(id);
          key == "domains" && spec && before != nullptr
          && loses_domain(before->app(), spec->app()))
        loser = id;
    auto colon = warning.find(": ");
    found.require(
      !change.is_strict && loser.empty(), warning.substr(0, colon),
      warning.substr(colon + 2)
        + (loser.empty() ? "" : " (" + loser + " would lose its domains)"));
  }
}

/// At 0 instances nothing is left to compare. A canary that stayed the target
/// would get all requests untested with the next scale.
void withdraw_suspended_canary(Spec& spec, const service_entry& service,
                               findings& found) {
  if (!service.has_canary() || spec.app().instances() > 0)
    return;
  spec = *service.old_spec();
  set_instances(spec, 0);
  found.warn(service.id, "a scale to 0 withdraws its canary");
}

/// An edit keeps the mark, and one that changes the count is a scale too. A
/// project's release decides for itself.
/// @param present Null for a new service.
void mark_scale_by_hand(Spec& spec, const Spec* present, bool is_scale) {
  if (is_scale
      || (present != nullptr && !spec.has_config() && !spec.has_scaled_by_hand()
          && (present->scaled_by_hand()
              || present->app().instances() != spec.app().instances())))
    spec.set_scaled_by_hand(true);
}

/// Which of the keys are set whose 0 means something else than their absence.
std::vector<bool> presence_of(const Spec& spec) {
  const auto& app = spec.app();
  std::vector<bool> present{app.has_task_kill_grace_period_seconds(),
                            app.resource_limits().has_cpus(),
                            app.resource_limits().has_mem()};
  for (const auto& one : spec.pod().containers())
    present.insert(present.end(),
                   {one.lifecycle().has_kill_grace_period_seconds(),
                    one.resource_limits().has_cpus(),
                    one.resource_limits().has_mem(),
                    one.health_check().has_grace_period_seconds(),
                    one.health_check().has_max_consecutive_failures()});
  for (int i = 0; i < app.port_definitions_size(); ++i)
    present.push_back(takes_host_port(app, i));
  return present;
}

key_fields in_place_keys_of(const Spec& spec) {
  key_fields present;
  for (const auto* field : keys_with<key::in_place>())
    if (has_key(spec.app(), field))
      present.push_back(field);
  return present;
}

} // namespace

std::string action_name(const Spec* original, const Spec* target) {
  const auto* known = target != nullptr ? target : original;
  const std::string kind
    = known != nullptr && known->has_pod() ? "Pod" : "Application";
  if (target == nullptr)
    return "Stop" + kind;
  if (original == nullptr)
    return "Start" + kind;
  return (original->config() == target->config() ? "Scale" : "Restart") + kind;
}

bool is_same_config(const Spec& left, const Spec& right) {
  auto scaled = right;
  set_instances(scaled, left.app().instances());
  copy_volume_sizes(left, scaled);
  // Quota and timeouts change without a new scheduler.
  if (is_framework(left.app()) && is_framework(right.app()))
    *scaled.mutable_app()->mutable_failover() = left.app().failover();
  if (left.app().has_tenant() && right.app().has_tenant()) {
    *scaled.mutable_app()->mutable_tenant() = left.app().tenant();
    scaled.mutable_app()->mutable_tenant()->set_service_ports(
      right.app().tenant().service_ports());
  }
  using google::protobuf::util::MessageDifferencer;
  MessageDifferencer fixed;
  // This takes an unset field for its default.
  fixed.set_message_field_comparison(MessageDifferencer::EQUIVALENT);
  for (const auto* field : keys_with<key::in_place>())
    fixed.IgnoreField(field);
  for (const auto* field : keys_with<key::in_place, Pod>())
    fixed.IgnoreField(field);
  return trial_of(left) == trial_of(right)
         && last_pull_of(left) == last_pull_of(right)
         && presence_of(left) == presence_of(right)
         && fixed.Compare(left.app(), scaled.app())
         && fixed.Compare(left.pod(), scaled.pod());
}

bool is_same_target(const Spec& left, const Spec& right) {
  using google::protobuf::util::MessageDifferencer;
  return left.config() == right.config()
         && left.app().instances() == right.app().instances()
         && has_same_volume_sizes(left, right)
         && left.spare_volumes().size() == right.spare_volumes().size()
         && MessageDifferencer{}.CompareWithFields(left.app(), right.app(),
                                                   in_place_keys_of(left),
                                                   in_place_keys_of(right))
         && (!is_framework(left.app())
             || MessageDifferencer::Equivalent(left.app(), right.app()));
}

Spec stable_spec(const service_table& table, const service_entry& service) {
  auto spec = *service.old_spec();
  set_instances(spec,
                static_cast<uint32_t>(goal_of(table, service, 0).old()->count));
  return spec;
}

void prepare_change(service_change& change, const service_table& table,
                    timestamp version, findings& found) {
  check_ignored_parts(change, table, found);
  port_assigner ports{change, table};
  for (auto& [id, spec] : change.services) {
    if (!spec) {
      check_removal(change, table, id, found);
      continue;
    }
    const auto* service = table.find(id);
    auto is_edit = !spec->has_config();
    inherit_pins(*spec, service, change.pulls ? version : 0);
    if (service != nullptr && change.scaled.contains(id))
      withdraw_suspended_canary(*spec, *service, found);
    fit_into_scope(*spec, change, table, found);
    if (service != nullptr)
      inherit_image_volumes(service->last_spec().app(), *spec->mutable_app());
    keep_autoscaled_count(*spec, change, table, found);
    mark_scale_by_hand(*spec, table.target_of(id), change.scaled.contains(id));
    // After a restore, a change starts from the version that orphans run.
    const auto* running = service != nullptr ? orphan_spec(*service) : nullptr;
    const auto* present = running != nullptr ? running : table.target_of(id);
    ports.check_labels(spec->app(), present, found);
    auto asked_ports = spec->app().tenant().service_ports();
    if (!spec->has_pod() && !change.keeps_ports)
      ports.assign(*spec->mutable_app(), present, found);
    // A tenant keeps its ports in a rollback, and must restart to learn them.
    if (spec->app().tenant().service_ports() != asked_ports)
      spec->clear_config();
    const auto* before = service != nullptr ? &service->last_spec() : nullptr;
    if (running != nullptr)
      before = running;
    if (before != nullptr)
      carry_volumes(table, *before, *spec, version, found);
    else if (!spec->has_config())
      warn_of_retained_data(table, change, spec->app(), found);
    if (running != nullptr) {
      if (is_same_config(*running, *spec))
        spec->set_config(running->config());
      // A scale or a restart must not bring back the backup's version.
      const auto* restored = service->target();
      found.require(!change.restart
                      && (restored == nullptr || running->inferred()
                          || is_same_config(*running, *spec)
                          || !is_same_config(*restored, *spec)),
                    "/id", adopt_first_text(id));
    }
    // It would start beside them, with other service ports and empty volumes.
    found.require(change.force || !table.unverified.contains(id), "/id",
                  adopt_first_text(id));
    validate_change(before, *spec, found);
    if (service != nullptr)
      inherit_former_mem(*spec, *service, found);
    mark_preparation(*spec, service, version);
    stamp(*spec, service, change.restart, version);
    if (service != nullptr)
      check_access_edit(*service, *spec, found);
    if (is_edit && present != nullptr)
      warn_of_kept_digests(*present, *spec, found);
  }
  std::erase_if(change.services, [&](const auto& entry) {
    return changes_nothing(table, entry.first, entry.second, version);
  });
  change.force = change.force || only_resizes(change, table);
  check_tree(change, table, found);
  std::erase_if(change.groups, [&](const auto& entry) {
    auto before = table.groups.find(entry.first);
    if (before == table.groups.end() || !entry.second)
      return before == table.groups.end() && !entry.second;
    return std::ranges::equal(before->second.dependencies(), *entry.second);
  });
  check_change_limits(change, table, found);
  if (change.advise && found.errors.empty())
    change.advise(change, found);
}

} // namespace agora::service
