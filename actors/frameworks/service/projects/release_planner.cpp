// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/projects/release_planner.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "actors/frameworks/service/deployment/reversal_planner.hpp"
#include "actors/frameworks/service/deployment/take_over.hpp"
#include "actors/frameworks/service/model/service_kind.hpp"
#include "actors/frameworks/service/projects/bind_history.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/contract/project_definitions.hpp"

#include <algorithm>

namespace agora::service {

namespace {

json_value fields_of(const ReleaseRecord::Job& job) {
  auto parsed = parse_json(job.fields());
  return parsed ? std::move(*parsed) : json_value{};
}

/// A daemon's count follows from its agents, and the autoscaler changes any
/// count but 0.
bool has_own_count(const Spec& spec) {
  const auto& app = spec.app();
  return spec.scaled_by_hand() && !app.daemon()
         && (!app.has_autoscale() || app.instances() == 0);
}

/// A rollback must not undo a scale by hand, unless its files name the count.
void keep_present_count(Spec& returning, const Spec& present) {
  returning.set_scaled_by_hand(has_own_count(present)
                               && !returning.has_released_instances()
                               && !returning.app().daemon());
  if (returning.scaled_by_hand())
    set_instances(returning, present.app().instances());
  else if (returning.has_released_instances())
    set_instances(returning, returning.released_instances());
}

/// A rollback must neither end backups nor let them expire sooner. But a
/// version's own command is the one that suits its image.
void keep_present_backup(App& returning, const Backup& present) {
  if (returning.has_backup()) {
    if (present.keep() > returning.backup().keep())
      returning.mutable_backup()->set_keep(present.keep());
    return;
  }
  *returning.mutable_backup() = present;
  // The earlier version may have nothing to back up.
  findings unfit;
  validate_backup(returning, "", unfit);
  if (!unfit.errors.empty())
    returning.clear_backup();
}

void add_returning_app(rollback_plan& plan, const std::string& id, Spec spec,
                       const service_table& table, findings& found) {
  const auto* present = table.target_of(id);
  found.require(present != nullptr
                  || kind_of(spec.app()).place != place_type::reservation,
                "/id",
                id
                  + " would start on empty volumes; bring it back with `agora "
                    "app restore` first");
  found.require(
    present == nullptr || !present->app().labels().contains(owner_label), "/id",
    "that release runs " + id
      + " as a plain service, and an operator runs it now");
  if (present != nullptr)
    keep_present_count(spec, *present);
  if (present != nullptr && present->app().has_backup())
    keep_present_backup(*spec.mutable_app(), present->app().backup());
  // A restart since then is no reason for another one.
  if (present != nullptr && is_same_config(*present, spec))
    spec.set_config(present->config());
  else
    plan.change.rolled_back.insert(id);
  // With a configuration and without these, it runs no `before` and no canary.
  spec.clear_preparation();
  spec.clear_unproven();
  plan.change.services[id] = std::move(spec);
}

void add_returning_jobs(ReleaseRecord& release, const ReleaseRecord& to,
                        const release_list& list) {
  *release.mutable_jobs() = to.jobs();
  for (auto& entry : *release.mutable_jobs()) {
    if (!entry.second.is_kept())
      continue;
    // It was listed as it ran, so no file has named its suspension.
    auto fields = fields_of(entry.second);
    fields.take("suspended");
    entry.second.set_fields(to_json(fields));
    entry.second.clear_is_kept();
  }
  std::set<std::string> later;
  for (auto at = list.upper_bound(to.number()); at != list.end(); ++at)
    for (const auto& entry : at->second.jobs())
      if (!to.jobs().contains(entry.first))
        later.insert(entry.first);
  release.mutable_removed_jobs()->Assign(later.begin(), later.end());
}

} // namespace

principal_ptr caller_of(const ReleaseRecord& release) {
  if (!release.has_caller())
    return nullptr;
  auto who = std::make_shared<session::Principal>();
  who->ParseFromString(release.caller());
  return who;
}

void keep_unnamed_keys(json_value& fields, const Spec& present,
                       findings& found) {
  const auto& app = present.app();
  // An autoscaled app keeps any count but 0 by itself.
  if (fields["instances"].is_null() && has_own_count(present)
      && flag_in(fields["daemon"]) != true
      && (app.instances() == 0 || is_blank(fields["autoscale"]))) {
    fields.set("instances", app.instances());
    if (app.instances() != App::default_instance().instances())
      found.warn("/instances", "stays at " + std::to_string(app.instances())
                                 + ", since the files name no replicas; `agora "
                                   "app scale` changes it");
  }
  if (fields["backup"].is_null() && app.has_backup()) {
    fields.set("backup", write_definition(app.backup()));
    found.warn("/backup", "stays, although the files lack it; `x-agora: "
                          "{backup: {}}` ends it");
  }
}

void take_apps(ReleaseRecord& release, const service_table& table,
               bool as_they_run) {
  release.clear_apps();
  release.clear_rules();
  for (const auto& [id, service] :
       entries_below(table.services, release.group())) {
    const auto* spec = service.target();
    if (spec == nullptr || !spec->app().labels().contains(project_member_label))
      continue;
    (*release.mutable_apps())[id] = as_they_run && service.old_spec() != nullptr
                                      ? *service.old_spec()
                                      : *spec;
    if (auto rule = table.rules.find(id); rule != table.rules.end())
      (*release.mutable_rules())[id] = rule->second;
  }
}

bool has_same_apps(const ReleaseRecord& left, const ReleaseRecord& right) {
  auto is_same = [&](const auto& entry) {
    const auto& id = entry.first;
    if (!right.apps().contains(id)
        || !is_same_config(entry.second, right.apps().at(id)))
      return false;
    // Neither a restart nor a count that a rollback keeps makes another
    // release.
    auto other = right.apps().at(id);
    other.set_config(entry.second.config());
    if (other.app().has_autoscale()
        || ((has_own_count(other) || has_own_count(entry.second))
            && !other.has_released_instances()
            && !entry.second.has_released_instances()))
      set_instances(other, entry.second.app().instances());
    return is_same_target(entry.second, other)
           && left.rules().contains(id) == right.rules().contains(id);
  };
  return left.apps().size() == right.apps().size()
         && std::ranges::all_of(left.apps(), is_same);
}

bool has_same_jobs(const ReleaseRecord& left, const ReleaseRecord& right) {
  return std::ranges::all_of(std::array{true, false}, [&](bool is_early) {
    return to_json(job_request(left, "", is_early))
           == to_json(job_request(right, "", is_early));
  });
}

void mark_early_jobs(ReleaseRecord& release) {
  std::set<std::string> awaited;
  for (const auto& entry : release.apps()) {
    const auto& app = entry.second.app();
    awaited.insert(app.after_jobs().begin(), app.after_jobs().end());
    awaited.insert(app.canary().check());
  }
  for (auto& entry : *release.mutable_jobs()) {
    auto fields = fields_of(entry.second);
    entry.second.set_once(flag_in(fields["once"]) == true);
    if (entry.second.once())
      for (const auto& id : fields["afterJobs"].items())
        awaited.insert(id.text());
  }
  for (auto& entry : *release.mutable_jobs())
    entry.second.set_is_early(entry.second.once()
                              || awaited.contains(entry.first));
}

json_value job_request(const ReleaseRecord& release, const std::string& tenant,
                       bool is_early) {
  // A Protobuf map has no order.
  std::map<std::string, json_value> objects;
  for (const auto& entry : release.jobs())
    if (!entry.second.is_kept() && entry.second.is_early() == is_early)
      objects[entry.first]
        = json_object{{"fields", fields_of(entry.second)}, {"keep", true}};
  if (!is_early)
    for (const auto& id : release.removed_jobs())
      objects[id] = json_object{{"delete", true}};
  auto withdrawn = is_early && release.has_restores()
                     ? to_json_array(release.removed_jobs())
                     : json_array{};
  if (objects.empty() && withdrawn.empty())
    return {};
  json_array list;
  for (auto& [id, object] : objects)
    list.push_back(object.set("kind", "job").set("id", id));
  return json_object{{"tenant", tenant},
                     {"objects", std::move(list)},
                     {"once", std::move(withdrawn)},
                     {"succeeded", release.has_restores()}};
}

const ReleaseRecord* previous_release(const release_list& list) {
  const auto* last = last_success(list);
  if (last == nullptr || last != latest_release(list))
    return last;
  auto origin = last->has_restores() ? last->restores() : last->number();
  for (auto at = list.rbegin(); at != list.rend(); ++at)
    if (const auto& one = at->second;
        one.state() == ReleaseRecord::SUCCEEDED && one.number() < origin)
      return &one;
  return nullptr;
}

rollback_plan plan_rollback(const ReleaseRecord& earlier,
                            const release_list& list,
                            const service_table& table, findings& found) {
  const auto to = with_withdrawn_uploads(earlier, list);
  rollback_plan plan;
  auto& release = plan.release;
  release.set_group(to.group());
  release.set_commit(to.commit());
  release.set_subject(to.subject());
  release.set_restores(to.has_restores() ? to.restores() : to.number());
  // Nobody has checked the jobs that a project's token has listed as present.
  if (agora::project_of(caller_of(to)))
    release.set_caller(to.caller());
  add_returning_jobs(release, to, list);
  take_apps(release, table);
  for (const auto& entry : release.apps()) {
    const auto& id = entry.first;
    auto& spec = plan.change.services[id];
    // Only a deletion by a user may give up an app's volumes.
    if (!table.reservations_of(id).empty()) {
      set_instances(spec.emplace(entry.second), 0);
      spec->set_released_instances(0);
      spec->clear_scaled_by_hand();
    }
    if (table.rules.contains(id))
      plan.rules[id].reset();
  }
  for (const auto& entry : to.apps())
    add_returning_app(plan, entry.first, entry.second, table, found);
  for (const auto& entry : to.rules())
    plan.rules[entry.first] = entry.second;
  plan.change.force = true;
  take_over_cancelled(plan.change, table);
  return plan;
}

rollback_plan plan_withdrawal(const ReleaseRecord& release,
                              const service_table& table) {
  rollback_plan plan;
  plan.release.set_group(release.group());
  // Its apps would otherwise go ahead without their migrations. An older
  // deployment is not its own, and may have apps that serve.
  for (const auto& id : release.deployments())
    if (auto running = table.deployments.find(id);
        running != table.deployments.end()
        && running->second.record.version() >= release.created_at())
      add_reversal(plan.change, table, running->second);
  for (const auto& id : release.added().apps())
    if (release.apps().contains(id) && table.target_of(id) != nullptr)
      plan.change.services[id] = withdrawn_spec(table, id);
  for (const auto& id : release.added().rules())
    if (release.rules().contains(id))
      plan.rules[id].reset();
  plan.change.force = true;
  take_over_cancelled(plan.change, table);
  return plan;
}

json_value withdrawal_request(const ReleaseRecord& release,
                              const std::string& tenant, bool removes) {
  const auto& ids = release.added().jobs();
  json_array objects;
  if (removes)
    objects = to_json_array(ids, [](const std::string& id) {
      return json_object{{"kind", "job"}, {"id", id}, {"delete", true}};
    });
  return json_object{{"tenant", tenant},
                     {"objects", std::move(objects)},
                     {"once", to_json_array(ids)},
                     {"succeeded", true}};
}

} // namespace agora::service
