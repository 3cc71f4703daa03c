// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/site_planner.hpp"

#include "actors/frameworks/definition/api/object_change.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/projects/site/key_check.hpp"
#include "actors/projects/site/running_totals.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/base/words.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <span>

namespace agora {

namespace {

/// A scheduler as it will be when its objects are applied.
struct planned_scheduler {
  std::string tenant;
  std::string role;
  /// Its own path, or the nearest ancestor's if it does not exist yet.
  std::string asked;
  bool prunes = false;
  /// Null unless they change.
  json_value service_ports = {};
};

std::string key_of(const json_value& item) {
  return item["kind"].text() + item["id"].text();
}

std::string place_of(const std::string& tenant) {
  return tenant.empty() ? "" : "tenant " + tenant + ": ";
}

json_value new_value(const json_value& change, std::string_view key) {
  for (const auto& field : change["fields"].items())
    if (field["key"].text() == key)
      return field["to"];
  return {};
}

bool has_other_networks(const site_object& policy,
                        const master_facts& masters) {
  json_array before;
  for (const auto& one : masters.policies)
    if (one.role() == policy.id)
      before = to_json_array(one.networks());
  return to_json(before) != to_json(policy.fields["networks"].items());
}

struct site_planner {
  const master_facts& masters;
  const scheduler_queries& ask;
  const plan_options& options;
  /// By tenant. Each entry is removed when its scheduler is planned.
  std::map<std::string, site_objects> wanted = {};
  std::map<std::string, site_objects> wanted_jobs = {};
  std::map<std::string, site_object> tenants_by_role = {};
  site_plan plan = {};

  /// If it fails, the plan has no change for that scheduler.
  status visit(const planned_scheduler& scheduler,
               const scheduler_listing& present) {
    const auto& tenant = scheduler.tenant;
    auto job_batches = select_jobs(scheduler);
    if (!job_batches)
      return job_batches.error();
    auto edits
      = select_edits(wanted[tenant], present.objects, scheduler.prunes);
    const dependency_graph graph{present.objects, edits};
    if (const auto& bad = graph.check()) {
      plan.errors.push_back(place_of(tenant) + text_of(bad));
      return {};
    }
    plan.reserved_ports[tenant] = named_service_ports(edits);
    auto batches
      = join_if_whole(split_edits(std::move(edits), present.objects, graph));
    std::map<std::string, json_value> changes;
    running_totals totals;
    for (const auto* list : {&batches, &*job_batches})
      for (const auto& batch : *list)
        if (auto failed = dry_run(scheduler, batch, changes, totals))
          return failed;
    for (const auto& text : totals.excesses())
      plan.errors.push_back(place_of(tenant) + text);
    // The scheduler of apps knows no jobs, and takes their ids for typos.
    for (const auto& warning : plan.api_warnings)
      if (warning.code == codes::unknown_client
          && std::ranges::any_of(wanted_jobs[tenant], [&](const auto& job) {
               return std::ranges::count(split_words(warning.text, " ,;"),
                                         job.id)
                      > 0;
             }))
        std::erase(plan.warnings, warning.text);
    note_locks(tenant, present);
    wanted.erase(tenant);
    wanted_jobs.erase(tenant);
    std::map<std::string, planned_scheduler> children;
    for (const auto& one : present.objects)
      if (one.kind == "tenant")
        children[one.id] = {one.path(), role_of(one, scheduler), one.path()};
    site_edits changed;
    for (auto& batch : batches) {
      for (auto& one : batch) {
        auto change = changes.extract(one.kind + one.id);
        if (!change)
          continue;
        record(one, change.mapped());
        for (const auto& id : graph.missing_for(one))
          plan.warnings.push_back(
            one.message("does not wait for " + id + ", which does not exist"));
        if (one.kind == "tenant")
          add_tenant(std::move(one), change.mapped(), scheduler, children);
        else
          changed.push_back(std::move(one));
      }
    }
    // An app must not take the success of a job's old definition.
    if (plan.once_jobs.contains(tenant)
        || std::ranges::any_of(changed, [](const site_object& one) {
             return !one.fields["afterJobs"].is_null();
           }))
      add_job_batches(std::exchange(*job_batches, {}), changes);
    for (auto& batch : join_if_whole(
           split_edits(std::move(changed), present.objects, graph))) {
      auto needs = graph.needs_of(batch);
      plan.batches.push_back({std::move(batch), std::move(needs)});
    }
    add_job_batches(std::move(*job_batches), changes);
    for (const auto& [id, child] : children) {
      visit_child(child, scheduler.prunes);
      // A scheduler that cannot start would hold up --wait.
      if (plan.skipped.contains(child.tenant) && present.locks.contains(id))
        plan.deployments.erase({tenant, present.locks.at(id)});
    }
    return {};
  }

  /// A site without jobs is applied even while the job scheduler is down.
  result<std::vector<site_edits>>
  select_jobs(const planned_scheduler& scheduler) {
    const auto& own = wanted_jobs[scheduler.tenant];
    auto prunes = scheduler.prunes && options.covers_jobs;
    auto is_listed = scheduler.asked == scheduler.tenant
                     && (scheduler.prunes || !own.empty());
    auto present = is_listed ? ask.list_jobs(scheduler.tenant) : site_objects{};
    if (!present && own.empty() && !prunes)
      return std::vector<site_edits>{};
    if (!present)
      return present.error();
    auto edits = select_edits(own, *present, scheduler.prunes);
    if (std::erase_if(edits,
                      [&](const site_object& one) {
                        return scheduler.prunes && !prunes
                               && one.fields.is_null();
                      })
        > 0)
      plan.warnings.push_back(place_of(scheduler.tenant)
                              + "jobs are not pruned, because site.yaml lacks "
                                "`jobs: true`; export again, or add that line");
    return join_if_whole(split_job_edits(std::move(edits), *present));
  }

  [[nodiscard]] std::vector<site_edits>
  join_if_whole(std::vector<site_edits> batches) const {
    if (!options.is_whole || batches.empty())
      return batches;
    for (auto& batch : std::span{batches}.subspan(1))
      std::ranges::move(batch, std::back_inserter(batches.front()));
    batches.resize(1);
    return batches;
  }

  void add_job_batches(std::vector<site_edits> batches,
                       const std::map<std::string, json_value>& changes) {
    for (auto& batch : batches) {
      std::erase_if(batch, [&](const site_object& one) {
        return !changes.contains(one.kind + one.id);
      });
      for (const auto& one : batch)
        record(one, changes.at(one.kind + one.id));
      if (!batch.empty())
        plan.batches.push_back({std::move(batch)});
    }
  }

  void note_locks(const std::string& tenant, const scheduler_listing& present) {
    for (const auto& one : wanted[tenant]) {
      auto lock = present.locks.find(one.id);
      if (lock == present.locks.end())
        continue;
      plan.deployments.emplace(tenant, lock->second);
      if (!options.force)
        plan.locks[{tenant, one.id}] = lock->second;
    }
  }

  void visit_child(planned_scheduler child, bool parent_prunes) {
    child.prunes = parent_prunes
                   && std::ranges::count(options.incomplete, child.tenant) == 0;
    if (parent_prunes && !child.prunes)
      plan.warnings.push_back(
        place_of(child.tenant)
        + "is not pruned, because site.yaml lists it as incomplete");
    auto is_within = [&](const auto& entry) {
      return is_within_role(entry.first, child.tenant);
    };
    if (!child.prunes && std::ranges::none_of(wanted, is_within)
        && std::ranges::none_of(wanted_jobs, is_within))
      return;
    auto present = child.asked == child.tenant ? ask.list(child.tenant)
                                               : scheduler_listing{};
    auto deletes = plan.deletes.size();
    auto failed = present ? visit(child, *present) : present.error();
    if (!failed)
      return;
    plan.skipped[child.tenant] = std::move(failed);
    plan.deletes.resize(deletes);
    for (auto* left : {&wanted, &wanted_jobs}) {
      for (const auto& entry : *left)
        plan.unchanged -= is_within(entry) ? entry.second.size() : 0;
      std::erase_if(*left, is_within);
    }
  }

  std::string role_of(const site_object& tenant,
                      const planned_scheduler& parent) const {
    if (auto known = masters.tenant_roles.find(tenant.path());
        known != masters.tenant_roles.end())
      return known->second;
    if (const auto& own = tenant.fields["role"].text();
        !own.empty() && own != "*")
      return own;
    return parent.role.empty() ? tenant.id.substr(1) : parent.role + tenant.id;
  }

  void add_tenant(site_object tenant, const json_value& change,
                  const planned_scheduler& parent,
                  std::map<std::string, planned_scheduler>& children) {
    auto role = role_of(tenant, parent);
    auto ports = new_value(change, "servicePorts");
    children.insert({tenant.id, {tenant.path(), role, parent.asked}})
      .first->second.service_ports
      = ports;
    // It must get the ports that its apps are checked against.
    if (!ports.is_null())
      tenant.fields.set("servicePorts", std::move(ports));
    if (tenant.fields.is_null())
      children.erase(tenant.id);
    tenants_by_role[role] = tenant;
    plan.tenants.push_back(std::move(tenant));
  }

  /// @param changes Gets those of the batch, by kind and id.
  status dry_run(const planned_scheduler& scheduler, const site_edits& batch,
                 std::map<std::string, json_value>& changes,
                 running_totals& totals) {
    auto request = plan.request_for(batch);
    // The scheduler would see the dependencies that an earlier request removes.
    if (batch.front().is_of_scheduler())
      request.set("ignoreCycles", true)
        .set("servicePorts", scheduler.service_ports);
    request.set("role", scheduler.role);
    auto answer = ask.dry_run(scheduler.asked, request);
    if (!answer)
      return answer.error();
    add_messages((*answer)["errors"], batch, plan.errors);
    add_warnings((*answer)["warnings"], batch);
    if (!options.force && !(*answer)["warnings"].items().empty())
      check_keys(scheduler, batch);
    check_secrets((*answer)["secrets"], batch);
    totals.add((*answer)["totals"]);
    for (auto one : (*answer)["deletes"].items())
      plan.deletes.push_back(one.set("tenant", scheduler.tenant));
    // A dry run keeps a group whose apps an earlier request deletes.
    for (const auto& one : batch)
      if (one.fields.is_null())
        changes[one.kind + one.id]
          = service::object_change(one.kind, one.id, json_object{}, {});
    for (const auto& change : (*answer)["changes"].items()) {
      auto& kept = changes[key_of(change)] = change;
      if ((*answer)["replacesFailed"].is_true()
          && !change["lockedBy"].is_null())
        kept.set("replacesFailed", true);
    }
    note_growth(*answer);
    return {};
  }

  void check_keys(const planned_scheduler& scheduler, const site_edits& batch) {
    json_array definitions;
    for (const auto& one : batch)
      if (one.kind != "job" && one.kind != "rule")
        definitions.push_back(one.fields);
    if (definitions.empty())
      return;
    if (auto old = check_scheduler_keys(std::move(definitions),
                                        ask.list_keys(scheduler.asked)))
      plan.errors.push_back(place_of(scheduler.tenant) + text_of(old));
  }

  void note_growth(const json_value& answer) {
    std::set<std::string> changed;
    for (const auto& change : answer["changes"].items())
      changed.insert(change["id"].text());
    auto demands = answer["demands"].items();
    std::erase_if(demands, [&](const json_value& demand) {
      return !changed.contains(demand["name"].text());
    });
    plan.growth.emplace_back(json_object{{"frameworkId", answer["frameworkId"]},
                                         {"demands", std::move(demands)},
                                         {"samples", answer["samples"]}});
  }

  /// Only the masters know which secrets exist.
  void check_secrets(const json_value& used, const site_edits& batch) {
    for (auto secret : used.items()) {
      auto role = secret["role"].text();
      auto name = secret["name"].text();
      // The root's apps with volumes also have the secrets of "*".
      auto has_default_role
        = role == "*" || (role == "services" && batch.front().tenant.empty());
      if (masters.secrets.contains({role, name})
          || (has_default_role && masters.secrets.contains({"*", name})))
        continue;
      auto words = has_default_role
                     ? name
                     : join_words({name, "--role", "'" + role + "'"});
      secret.set("text",
                 masters.keeps_secrets
                   ? join_words({"its secret is missing; run `agora secret set",
                                 words + "`"})
                   : "the secret " + name + " needs a secure cluster");
      add_messages(json_array(1, secret), batch,
                   secret["instances"].number() > 0 && !options.force
                     ? plan.errors
                     : plan.warnings);
    }
  }

  static void add_messages(const json_value& list, const site_edits& batch,
                           std::vector<std::string>& to) {
    auto place = place_of(batch.front().tenant);
    for (const auto& item : list.items()) {
      auto cause = std::ranges::find(batch, key_of(item), [](const auto& one) {
        return one.kind + one.id;
      });
      const auto& text = item["text"].text();
      to.push_back(cause != batch.end() ? cause->message(text) : place + text);
    }
  }

  void add_warnings(const json_value& list, const site_edits& batch) {
    auto next = plan.warnings.size();
    add_messages(list, batch, plan.warnings);
    for (const auto& item : list.items()) {
      // Both texts end alike, but the placed one begins with the file.
      const auto& placed = plan.warnings[next++];
      const auto& sent = item["text"].text();
      auto tail = sent.size() - std::min(sent.find(": "), sent.size());
      plan.api_warnings.push_back(
        {placed, item["code"].text(), placed.substr(0, placed.size() - tail)});
    }
  }

  /// @param volumes By tenant.
  void add_volumes(std::map<std::string, wanted_volumes> volumes,
                   master_plan& into) const {
    auto roles = masters.tenant_roles;
    roles.emplace("", "");
    for (const auto& [role, tenant] : tenants_by_role)
      roles[tenant.path()] = role;
    volume_planner planner{masters, ask.list_agents, into};
    for (auto& [tenant, own] : volumes)
      if (roles.contains(tenant))
        planner.add(std::move(own), roles.at(tenant));
      else if (!own.objects.empty())
        into.errors.push_back(
          own.objects.begin()->second.message("its tenant does not exist"));
  }

  void record(const site_object& object, json_value change) {
    // The apply cancels that deployment, or does not begin.
    plan.deployments.erase({object.tenant, change["lockedBy"].text()});
    change.set("tenant", object.tenant);
    plan.changes.push_back(std::move(change));
    plan.unchanged -= object.file.empty() ? 0 : 1;
  }
};

} // namespace

json_value site_plan::request_for(const site_edits& edits) const {
  const auto& tenant = edits.front().tenant;
  auto request = site_request(tenant, edits);
  if (edits.front().is_of_scheduler())
    request.set("reservedPorts", reserved_ports.at(tenant))
      .set("policiesChange", changes_networks);
  else if (once_jobs.contains(tenant))
    request.set("hold", true);
  return request;
}

result<site_plan> plan_site(site_objects wanted, const scheduler_listing& top,
                            const master_facts& masters,
                            const scheduler_queries& ask,
                            const plan_options& options) {
  site_planner planner{masters, ask, options};
  auto& plan = planner.plan;
  plan.unchanged = wanted.size();
  for (const auto& one : wanted)
    if (one.kind == "app" || one.kind == "pod")
      plan.services[one.tenant].insert(one.id);
    else if (one.kind == "job" && service::flag_in(one.fields["once"]) == true)
      plan.once_jobs[one.tenant].insert(one.id);
  site_objects of_masters;
  std::map<std::string, wanted_volumes> volumes;
  for (auto& one : wanted) {
    volumes[one.tenant].add(one);
    if (one.kind == "volume")
      continue;
    if (one.kind == "policy" && has_other_networks(one, masters))
      plan.changes_networks = true;
    auto& list = one.is_of_masters() ? of_masters
                 : one.kind == "job" ? planner.wanted_jobs[one.tenant]
                                     : planner.wanted[one.tenant];
    list.push_back(std::move(one));
  }
  if (auto failed = planner.visit(
        {top.tenant, masters.scope, top.tenant, options.prune}, top))
    return failed;
  planner.wanted.merge(planner.wanted_jobs);
  // After an error, new tenants are not visited.
  if (plan.errors.empty())
    for (const auto& entry : planner.wanted)
      plan.errors.push_back(entry.second.front().message(
        options.prune ? "no file defines its tenant"
                      : "its tenant does not exist, and no file defines it"));
  auto shares = plan_masters(of_masters, planner.tenants_by_role, masters,
                             options.prune, options.force);
  planner.add_volumes(std::move(volumes), shares);
  for (const auto& edit : shares.edits)
    planner.record(edit.object, edit.change);
  plan.of_masters = std::move(shares.edits);
  plan.errors.insert(plan.errors.end(), shares.errors.begin(),
                     shares.errors.end());
  return std::move(plan);
}

} // namespace agora
