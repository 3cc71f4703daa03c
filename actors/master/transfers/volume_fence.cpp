// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/transfers/volume_fence.hpp"

#include "actors/master/tasks/executor_shutdown.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/volume_work.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

#include <algorithm>

namespace agora {

using cluster::Transfer;

namespace {

/// How long users have to stop for a backup.
constexpr std::chrono::nanoseconds backup_stop_wait = std::chrono::minutes{10};

resources backed_up_part(const resources& pool, const v1::VolumeWork& work) {
  return pool.filtered([&](const resource_tag& tag) {
    return work.type() == v1::VolumeWork::BACKUP && tag.volume() != nullptr
           && std::ranges::any_of(work.volumes(), [&](const auto& one) {
                return one.role() == tag.role()
                       && one.persistence_id() == tag.volume()->id;
              });
  });
}

bool backs_up(const task_record& task, const v1::VolumeWork& work,
              const transfer_record& transfer) {
  return !task.terminal() && task.agent->id == transfer.source
         && !backed_up_part(transfer.from, work).empty();
}

bool fills(const v1::VolumeWork& work, const transfer_record& transfer) {
  return work.type() == v1::VolumeWork::RESTORE
         && work.transfer() == transfer.stored.id();
}

} // namespace

bool volume_fence::note(const task_record& task) {
  if (!task.agent->total.has_reservations()
      || task.task_info.find(volume_work_command) == std::string::npos)
    return false;
  v1::TaskInfo info;
  info.ParseFromString(task.task_info);
  works_[task.key()] = info.volume_work();
  return true;
}

bool volume_fence::applied(const applied_entry& what,
                           const cluster::Entry& entry) {
  const auto& state = context_.state;
  // Before another task can take the id.
  std::erase_if(works_, [&](const auto& work) {
    return state.find_task(work.first) == nullptr;
  });
  if (entry.has_kill_requested())
    killing_.erase({id_of<framework_id>(entry.kill_requested().framework_id()),
                    id_of<task_id>(entry.kill_requested().task_id())});
  auto found = false;
  if (entry.has_term_started())
    state.for_each_task({}, [&](const task_record& task) {
      found = note(task) || found;
      return true;
    });
  if (entry.has_gang_accepted()
      || (!what.started.empty()
          && state.find_agent(what.started[0].agent)->total.has_reservations()))
    for (const auto& started : what.started)
      found = note(*state.find_task(started.key)) || found;
  return found;
}

void volume_fence::add_facts(const transfer_record& transfer,
                             transfer_facts& facts) const {
  for (const auto& [key, work] : works_) {
    const auto* task = context_.state.find_task(key);
    // Of several, one that is still writing or has failed decides.
    if (fills(work, transfer)
        && (facts.filler == nullptr || task->state != v1::TASK_FINISHED))
      facts.filler = task;
    if (work.type() == v1::VolumeWork::FEED
        && work.transfer() == transfer.stored.id()
        && (facts.loader == nullptr
            || facts.loader->launched_ns < task->launched_ns))
      facts.loader = task;
    if (backs_up(*task, work, transfer))
      facts.has_backup_tasks = true;
  }
}

void volume_fence::review() {
  in_force_.clear();
  context_.stopped_volumes.clear();
  for (auto& [key, work] : works_) {
    const auto* task = context_.state.find_task(key);
    // For good, or the task's next status would stop the app again.
    if (task->status.find(backup_jobs::has_read_volumes) != std::string::npos)
      work.clear_form();
    if (!task->terminal())
      review_work(*task, work);
  }
  for (const auto& [id, transfer] : context_.state.transfers()) {
    const auto& stored = transfer.stored;
    if (is_returning(stored))
      stop_users(id + "-back", *context_.state.find_agent(transfer.target),
                 volume_parts(transfer.to),
                 stored.phase_since_ns() + stored.deadline_ns(),
                 "the restore of its volume has failed");
    if (const auto* source = context_.state.find_agent(transfer.source);
        source != nullptr && stored.phase() >= Transfer::STOPPING
        && stored.phase() <= Transfer::SWITCHED)
      stop_users(id, *source, volume_parts(transfer.from),
                 stored.phase_since_ns() + stored.deadline_ns(),
                 stored.restores() ? "its volume is restored"
                                   : "its volume is moved");
  }
  std::erase_if(notices_, [&](const auto& notice) {
    const auto& [id, framework] = notice.first;
    if (in_force_.contains(id))
      return false;
    if (auto session = context_.frameworks.session_of(framework))
      context_.out
        .to_scheduler(*session, v1::scheduler::Event::RESCIND_INVERSE_OFFER)
        .mutable_rescind_inverse_offer()
        ->mutable_inverse_offer_id()
        ->set_value(id);
    return true;
  });
}

void volume_fence::review_work(const task_record& task,
                               const v1::VolumeWork& work) {
  for (const auto& [id, transfer] : context_.state.transfers()) {
    // Otherwise the app would stay down for as long as the backup takes.
    if (fences(transfer, task.agent->id) && backs_up(task, work, transfer))
      kill(task, "its volume is moved or restored");
    if (transfer.phase() != Transfer::FILLING && fills(work, transfer))
      kill(task, "its restore is over");
  }
  auto volumes = backed_up_part(task.agent->total, work);
  if (work.form() != v1::VolumeWork::STOPPED || volumes.empty())
    return;
  auto& stopped = context_.stopped_volumes[task.agent->id];
  stopped += volumes.minus_saturated(stopped);
  stop_users(task.framework->id.text() + "-" + *task.id, *task.agent, volumes,
             task.launched_ns + backup_stop_wait.count(),
             "its volume is backed up");
}

void volume_fence::stop_users(const std::string& id, const agent_record& agent,
                              const resources& volumes, int64_t deadline_ns,
                              const char* why) {
  v1::InverseOffer offer;
  offer.mutable_id()->set_value(volume_offer_prefix + id);
  offer.mutable_agent_id()->set_value(agent.id.text());
  offer.mutable_unavailability()->mutable_start()->set_nanoseconds(deadline_ns);
  *offer.mutable_resources() = resources_to_wire(volumes);
  in_force_.insert(offer.id().value());
  for (const auto& tag : volumes_of(volumes))
    if (const auto* owner = mover_of(context_.state, tag))
      tell(*owner, offer);
  auto parts = reservations_with(agent.total, volumes);
  auto users = tasks_using(agent, parts);
  for (const auto* task : users) {
    tell(*task->framework, offer);
    if (to_nanoseconds(context_.wall) >= deadline_ns)
      kill(*task, why);
  }
  if (auto session = context_.agents.session_of(agent.id);
      session && users.empty())
    for (const auto& [key, executor] : agent.executors)
      if (!executor.amount.intersected(parts).empty())
        context_.out.to_agent(*session)
          = shutdown_order{agent.id, key}.message();
}

void volume_fence::tell(const framework_record& framework,
                        v1::InverseOffer offer) {
  auto session = context_.frameworks.session_of(framework.id);
  if (!session
      || !is_capable(framework.info,
                     v1::FrameworkInfo::Capability::VOLUME_MOVES))
    return;
  auto& told = notices_[{offer.id().value(), framework.id}];
  if (std::exchange(told, framework.incarnation) == framework.incarnation)
    return;
  offer.mutable_framework_id()->set_value(framework.id.text());
  *context_.out.to_scheduler(*session, v1::scheduler::Event::INVERSE_OFFERS)
     .mutable_inverse_offers()
     ->add_inverse_offers()
    = std::move(offer);
}

void volume_fence::kill(const task_record& task, const char* why) {
  if (!task.is_kill_due() && killing_.insert(task.key()).second)
    propose_kill(context_, {.task = task.key(),
                            .cause = session::KillCause::VOLUME,
                            .message = why,
                            .launch = task.launch});
}

} // namespace agora
