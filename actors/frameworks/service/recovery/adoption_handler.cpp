// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/recovery/adoption_handler.hpp"

#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/state/missing_agents.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "runtime/validation/task_states.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Whether the update takes away a working instance that nobody has killed.
bool is_loss(const instance& which, const v1::TaskStatus& update) {
  auto state = update.state();
  // An instance of the backup may have been replaced long ago.
  auto is_stale
    = !which.record.orphan() && which.is_unknown() && state != v1::TASK_FAILED;
  if (is_stale || which.record.stopping() || !which.has_worked())
    return false;
  if (state == v1::TASK_KILLED)
    return which.healthy() == false
           || (update.has_healthy() && !update.healthy());
  return is_terminal(state) || state == v1::TASK_UNREACHABLE;
}

} // namespace

bool adoption_handler::was_changed_since_restore(
  const service_entry& service) const {
  const auto* lock = context_.table.lock_of(service);
  return (lock != nullptr ? lock->record.version()
                          : service.record.target().version())
         > context_.table.groups.at("/").restore().version();
}

bool adoption_handler::has_chosen_definition(
  const service_entry& service) const {
  return was_changed_since_restore(service)
         && (service.target() == nullptr
             || service.target()->version()
                  != service.record.adopted_version());
}

bool adoption_handler::fits_definition(const service_entry& service) const {
  const auto* spec = context_.table.effective_spec(service);
  if (spec == nullptr)
    return false;
  auto is_deploying = context_.table.lock_of(service) != nullptr;
  return instances_to_keep(service, *spec, is_deploying)
           <= spec->app().instances()
         && std::ranges::none_of(service.instances, [&](const auto& entry) {
              const auto& record = entry.second.record;
              return record.orphan() && record.config() != spec->config();
            });
}

/// Its orphans have ended before it got a definition. Nobody has deleted it, so
/// their data stay.
bool adoption_handler::has_only_volumes(const service_entry& service) const {
  return service.target() == nullptr && !service.record.has_deployment()
         && !context_.table.reservations_of(service.id).empty();
}

/// It could never finish, and would lock out the deployment that ends the hold.
void adoption_handler::cancel_restored_deployment(
  const service_entry& service) {
  if (const auto* lock = context_.table.lock_of(service);
      lock != nullptr && lock->record.step() >= service.record.step())
    deployments_.cancel(
      std::string{lock->id},
      {codes::cancelled, "its instances are newer than the restored backup"});
}

void adoption_handler::await_orphans(service_entry& service) {
  // A resident instance is bound to its volumes, and so to a known agent.
  if (const auto* spec = service.target();
      spec == nullptr || !waits_for_unreachable(spec->app())
      || is_resident(spec->app()))
    return;
  context_.table.set_accounted_instances(service, 0);
  service.record.set_awaits_orphans(true);
  context_.table.save_service(service);
}

bool adoption_handler::still_awaits_orphans(service_entry& service) {
  if (!service.record.awaits_orphans())
    return false;
  if (service.instances.size() < service.record.target().app().instances()
      && !has_chosen_definition(service)) {
    cancel_restored_deployment(service);
    return true;
  }
  service.record.clear_awaits_orphans();
  context_.table.save_service(service);
  return false;
}

bool adoption_handler::review(service_entry& service) {
  account_for_instances(context_.table, service);
  return still_awaits_orphans(service) || review_orphans(service);
}

void adoption_handler::match_bare_instances(service_entry& service) {
  auto& table = context_.table;
  for (auto& [id, one] : service.instances) {
    if (!bare_.contains(id) || !one.record.orphan()
        || service.target() == nullptr
        || !match_definition(context_, *service.target(), bare_.at(id),
                             one.record))
      continue;
    if (auto found = table.reservations.find(one.record.reservation());
        found != table.reservations.end()) {
      found->second.set_config(one.record.config());
      *found->second.mutable_ports() = one.record.ports();
      table.save_reservation(found->first);
    }
  }
}

bool adoption_handler::review_orphans(service_entry& service) {
  if (count_orphans(service) == 0)
    return has_only_volumes(service);
  const auto* lock = context_.table.lock_of(service);
  if (has_chosen_definition(service)) {
    match_bare_instances(service);
    // What runs must heal, and be rolled back to, if the new version is bad.
    if (auto running = running_version(service); running && lock != nullptr)
      context_.table.set_original(*running,
                                  service.record.original_claimed_at());
  } else if (!fits_definition(service)) {
    cancel_restored_deployment(service);
    if (std::ranges::any_of(service.instances, &instance::leaving,
                            &instance_map::value_type::second))
      deploy_running_version(service.id);
    return count_orphans(service) > 0;
  }
  adopt(service);
  return false;
}

void adoption_handler::prepare_healing(service_entry& service,
                                       const instance& which,
                                       const v1::TaskStatus& update) {
  if (is_loss(which, update) && !service.record.awaits_orphans()
      && review_orphans(service))
    deploy_running_version(service.id);
}

void adoption_handler::adopt(service_entry& service) {
  refusals_.erase(service.id);
  auto unjudged = unjudged_config(service);
  for (auto& [id, one] : service.instances) {
    // As an ordinary instance it would get a full share.
    if (one.record.config() == unjudged
        && unjudged != service.record.target().config())
      instances_.stop(service, id);
    if (!one.record.orphan())
      continue;
    one.record.clear_orphan();
    context_.table.save_instance(id, one);
    for (const auto& task : one.record.tasks())
      confirm(task_id_of(id, task));
  }
}

void adoption_handler::confirm(const std::string& task) {
  v1::scheduler::Call call;
  call.set_type(v1::scheduler::Call::ADOPT);
  call.mutable_adopt()->mutable_task_id()->set_value(task);
  context_.commits.call(std::move(call));
}

void adoption_handler::deploy_running_version(const std::string& id) {
  auto* service = context_.table.find(id);
  auto spec = service != nullptr ? running_version(*service) : std::nullopt;
  if (!spec)
    return;
  auto is_mixed
    = std::ranges::any_of(service->instances, [&](const auto& entry) {
        return entry.second.record.config() != spec->config();
      });
  service_change change;
  change.force = true;
  change.services[id] = spec;
  findings found;
  auto outcome = deployments_.submit(std::move(change), found);
  if (!found.errors.empty()) {
    refusals_[id] = found.errors.front().text;
    return;
  }
  service->record.set_adopted_version(outcome.version);
  context_.table.set_original(*spec, service->record.claimed_at());
  adopt(*service);
  if (is_mixed)
    deployments_.cancel(
      outcome.deployment_id,
      {codes::cancelled, "an adoption does not replace other versions"});
}

std::string
adoption_handler::explain_missing_agents(const service_entry& service) const {
  const auto& table = context_.table;
  const auto& app = service.record.target().app();
  if (service.target() == nullptr
      || allowed_instances(table, service, app, context_.now)
           == app.instances())
    return "";
  auto until = agents_awaited_until(table, app);
  // That hold outlasts the time.
  if (until && service.record.awaits_orphans())
    return "";
  return "It allows no extra instance, and one may run on a missing agent that "
         "the restored backup lacks. It launches "
         + (until ? "at " + format_time(*until) + ", or " : "")
         + "after `agora orphans confirm`. Run that once every machine is in "
           "`agora agents` or switched off.";
}

std::string adoption_handler::explain(const service_entry& service) const {
  if (context_.table.unverified.contains(service.id))
    return "An agent runs an instance of it that lacks the cluster's "
           "signature; see `agora orphans adopt`.";
  if (auto wait = explain_missing_agents(service); !wait.empty())
    return wait;
  if (service.record.awaits_orphans())
    return "It allows no extra instance, and one that the restored backup "
           "lacks may still run. If none does, deploy or scale it to launch "
           "again.";
  if (cause_of(service.failure).kind() == v1::TaskCause::DATA_LOST
      && context_.table.groups.at("/").has_restore()
      && service.instances.size() < service.record.target().app().instances())
    return "The data of a volume is gone; `agora app wipe` starts its instance "
           "with empty volumes.";
  if (count_orphans(service) == 0)
    return has_only_volumes(service)
             ? "The restored backup lacks its definition. Its volumes are kept "
               "until it is deployed again."
             : "";
  if (const auto* spec = orphan_spec(service);
      spec != nullptr && spec->inferred())
    return "It has orphans whose definition the restore has lost. They stay "
           "routed, but do not heal until you deploy it.";
  if (auto refusal = refusals_.find(service.id); refusal != refusals_.end())
    return "Its orphans cannot be adopted: " + refusal->second + ".";
  if (unjudged_config(service))
    return "The restore has interrupted its canary, which gets no requests. "
           "Deploy it again to repeat the steps, or run `agora orphans adopt` "
           "to keep the old version.";
  return "It has orphans, which are newer than the restored backup. They stay "
         "routed. To adopt them, deploy their definition or run `agora "
         "orphans adopt`.";
}

} // namespace agora::service
