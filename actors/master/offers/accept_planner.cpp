// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/accept_planner.hpp"

#include "actors/master/offers/launch_terms.hpp"
#include "actors/master/offers/accept_rules.hpp"
#include "actors/master/offers/volume_work_rules.hpp"
#include "runtime/resources/lent_room.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "actors/master/access/launch_access.hpp"
#include "actors/master/offers/task_validator.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/rules/operation_rules.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <utility>

namespace agora {

namespace {

/// Of all operations of one call but launches; and of one with an id, whose
/// result is kept until it is acknowledged.
constexpr size_t operations_bytes_limit = size_t{256} << 10;
constexpr size_t named_operation_bytes_limit = size_t{16} << 10;

/// Plans one call; a plain loop over its operations with the pool that is
/// left.
class accept_builder {
public:
  accept_builder(const cluster_state& state, pending_launches pending,
                 accept_request request)
    : state_(state),
      pending_(std::move(pending)),
      request_(std::move(request)),
      pool_(request_.offered),
      screen_(state, request_.authority, request_.principal,
              *state.find_framework(request_.framework), request_.role,
              request_.secrets_key) {
    // nop
  }

  accept_plan build() {
    for (auto& operation : request_.operations)
      apply(operation);
    if (operation_count_ == 0) {
      plan_.remainder = std::move(pool_);
      return std::move(plan_);
    }
    auto& context = plan_.parts.front().context;
    pool_ += context.amount;
    context.converted = std::move(pool_);
    context.amount = std::move(request_.offered);
    return std::move(plan_);
  }

private:
  void apply(v1::Offer::Operation& operation) {
    if (operation.has_id()
        && (operation.has_launch() || operation.has_launch_group()))
      plan_.operations.push_back(
        {operation.id(),
         "a launch has no operation status; its tasks report their own"});
    switch (operation.type()) {
      case v1::Offer::Operation::LAUNCH:
        for (auto& task : *operation.mutable_launch()->mutable_task_infos())
          launch_task(task);
        break;
      case v1::Offer::Operation::LAUNCH_GROUP:
        launch_group(*operation.mutable_launch_group());
        break;
      default:
        if (auto bad = noting(v1::Offer::Operation::Type_Name(operation.type()),
                              convert(operation)))
          plan_.operations.push_back(
            {operation.id(), v1::Offer::Operation::Type_Name(operation.type())
                               + ": " + text_of(bad)});
    }
  }

  status noting(const std::string& target, status outcome) {
    if (is_access_refusal(outcome))
      plan_.denied.emplace_back(target, outcome);
    return outcome;
  }

  status check_operation_room(const v1::Offer::Operation& operation) const {
    auto bytes = operation.ByteSizeLong();
    if (attempts_ > operations_per_entry || plan_.parts.size() > 1
        || operation_bytes_ + bytes > operations_bytes_limit
        || part_bytes_ + bytes > entry_bytes_limit)
      return fail(errc::limit_reached,
                  "the call has too many operations, or too large ones");
    if (!operation.has_id())
      return {};
    if (bytes > named_operation_bytes_limit)
      return fail(errc::too_large,
                  "an operation with an id has at most 16 KiB");
    const auto& id = operation.id().value();
    const auto* pending = request_.pending_operations;
    if (operation_ids_.contains(id)
        || (pending != nullptr && pending->contains(id)))
      return fail(errc::already_exists, "another operation has this id");
    return check_operation_id(
      state_, *state_.find_framework(request_.framework), id,
      operation_ids_.size() + (pending != nullptr ? pending->size() : 0));
  }

  status check_volume_room(const v1::Offer::Operation& operation) {
    if ((!operation.has_create() && !operation.has_grow_volume()) || !request_.check_volumes
        || !screen_.confinement().has_disk_role())
      return {};
    disk_quota_table::volume_request wanted{
      request_.agent,
      request_.role,
      {},
      quantities{request_.offered.unreserved()}.milli("disk")
        - quantities{pool_.unreserved()}.milli("disk")};
    if (moves_volumes(operation))
      for (const auto& volume : operation.create().volumes())
        wanted.restored.push_back(
          retained_id_of(operation, volume.disk().persistence().id()));
    auto bad = request_.check_volumes(wanted);
    if (bad)
      volume_refusal_ = bad;
    return bad;
  }

  /// Applies an operation to the pool, and adds it to the entry.
  status convert(v1::Offer::Operation& operation) {
    ++attempts_;
    operation.DiscardUnknownFields();
    auto step = conversion_of(operation);
    if (!step)
      return std::move(step.error());
    if (auto bad = check_operation_room(operation))
      return bad;
    if (auto bad = rules_.check_permitted(operation, *step))
      return bad;
    if (!pool_.contains(step->consumed))
      return fail(errc::invalid_resources,
                  "the offers lack "
                    + describe_shortfall(step->consumed, pool_, "needed"));
    if (auto bad = check_volume_room(operation))
      return bad;
    if (!mounted_.intersected(step->consumed).empty())
      return fail(errc::conflict, "a task of this call mounts the volume");
    // The entry holds the whole offer. Another in flight has a part of it only
    // if its framework has ended meanwhile.
    if (auto held = pending_.amount; !agent_ && held.add(pool_))
      return fail(errc::conflict,
                  "a launch of an ended framework is in flight");
    if (!agent_)
      agent_.emplace(*state_.find_agent(request_.agent), state_.limits());
    if (auto bad = agent_->apply(*step))
      return bad;
    pending_.total = &agent_->total();
    pool_ -= step->consumed;
    pool_ += step->converted;
    if (request_.unborrowed) {
      *request_.unborrowed -= step->consumed;
      *request_.unborrowed += step->converted;
    }
    if (operation.has_id())
      operation_ids_.insert(operation.id().value());
    if (plan_.parts.empty())
      begin_part();
    ++operation_count_;
    operation_bytes_ += operation.ByteSizeLong();
    part_bytes_ += operation.ByteSizeLong();
    *plan_.parts.front().entry.add_operations() = std::move(operation);
    return {};
  }

  status check_in_context(const v1::TaskInfo& task) const {
    if (auto bad = check_terms(state_, request_.role, task, request_.is_gang))
      return bad;
    if (volume_refusal_)
      if (auto amount = resources_from_wire(task.resources());
          amount && !volumes_of(amount->minus_saturated(pool_)).empty())
        return volume_refusal_;
    return rules_.check_task(task);
  }

  void launch_task(v1::TaskInfo& task) {
    auto bad = validate_task(task, request_.framework, request_.agent);
    if (!bad)
      bad = check_in_context(task);
    if (!bad && task.has_volume_work()) {
      bad = resolve_volume_work(state_, request_, task);
      if (bad == errc::conflict)
        return refuse(task, v1::TaskStatus::REASON_INVALID_OFFERS,
                      text_of(bad));
    }
    if (!bad)
      bad = noting(task.task_id().value(), screen_.screen(task, nullptr));
    if (bad)
      return refuse(task, v1::TaskStatus::REASON_TASK_INVALID, text_of(bad));
    name_volume_data(state_, request_, task);
    cluster::AcceptedLaunch launch;
    auto& accepted = *launch.add_tasks();
    describe_task(task, accepted);
    if (task.has_executor()) {
      copy_id(accepted.mutable_executor_id(), task.executor().executor_id());
      *accepted.mutable_executor_resources() = task.executor().resources();
    }
    auto taken
      = has_lent_room() ? borrow(launch, {&task}, task.executor()) : status{};
    if (!taken)
      taken = take(launch, task.executor());
    if (taken)
      return refuse(task, v1::TaskStatus::REASON_TASK_INVALID, text_of(taken));
    // Every task carries what its executor needs: the one that is to start it
    // may be refused when it is applied, or the executor end before.
    proposed_launch proposed;
    proposed.tasks.push_back(std::move(task));
    commit(std::move(launch), std::move(proposed));
  }

  void launch_group(v1::Offer::Operation::LaunchGroup& operation) {
    auto& group = *operation.mutable_task_group();
    auto& executor = operation.executor();
    // Mesos lets the tasks repeat the executor of their group.
    for (auto& task : *group.mutable_tasks())
      if (request_.is_mesos
          && google::protobuf::util::MessageDifferencer::Equivalent(
            task.executor(), executor))
        task.clear_executor();
    auto bad
      = validate_group(executor, group, request_.framework, request_.agent);
    if (!bad)
      bad = check_same_terms(group.tasks());
    if (!bad && request_.is_mesos)
      bad = check_mesos_executor(executor, request_.role);
    if (!bad)
      bad = rules_.check_container(executor.container());
    for (auto& task : group.tasks())
      if (!bad)
        bad = task.has_volume_work()
                ? fail(errc::invalid_argument, "a group has no volume_work")
                : check_in_context(task);
    if (!bad)
      bad = noting(executor.executor_id().value(),
                   screen_.screen(*operation.mutable_executor()));
    for (auto& task : *group.mutable_tasks())
      if (!bad)
        bad = noting(task.task_id().value(), screen_.screen(task, &executor));
    cluster::AcceptedLaunch launch;
    if (!bad) {
      *launch.mutable_group_executor() = executor;
      for (auto& task : *group.mutable_tasks()) {
        name_volume_data(state_, request_, task);
        auto& accepted = *launch.add_tasks();
        describe_task(task, accepted);
        copy_id(accepted.mutable_executor_id(), executor.executor_id());
      }
      if (auto& tasks = *group.mutable_tasks(); has_lent_room())
        bad = borrow(launch, {tasks.pointer_begin(), tasks.pointer_end()},
                     executor);
      if (!bad)
        bad = take(launch, executor);
    }
    if (bad) {
      for (auto& task : group.tasks())
        refuse(task, v1::TaskStatus::REASON_TASK_GROUP_INVALID, text_of(bad));
      return;
    }
    proposed_launch proposed;
    proposed.tasks.assign(group.tasks().begin(), group.tasks().end());
    proposed.group_executor = executor;
    commit(std::move(launch), std::move(proposed));
  }

  static void describe_task(const v1::TaskInfo& task,
                            cluster::AcceptedTask& accepted) {
    copy_id(accepted.mutable_task_id(), task.task_id());
    accepted.set_name(task.name());
    *accepted.mutable_resources() = task.resources();
    copy_terms(task, accepted);
    // Serialized as it is launched: the agent id and all are in it.
    accepted.set_task_info(task.SerializeAsString());
  }

  bool has_lent_room() const {
    return request_.unborrowed && has_lent(pool_);
  }

  status borrow(cluster::AcceptedLaunch& launch,
                const std::vector<v1::TaskInfo*>& tasks,
                const v1::ExecutorInfo& executor) const {
    auto id = id_of<executor_id>(executor.executor_id());
    auto runs = pending_.executors.contains(id)
                || state_.find_executor(request_.agent,
                                        {request_.framework, id}) != nullptr;
    return borrow_lent_room(pool_, launch, tasks, executor, runs);
  }

  /// Takes what the launch needs out of the pool.
  status take(const cluster::AcceptedLaunch& launch,
              const v1::ExecutorInfo& executor) {
    // More than is described: names and resources stand in it twice.
    if (auto bytes = launch.ByteSizeLong(); bytes > entry_bytes_limit)
      return fail(errc::invalid_argument,
                  "the launch needs " + std::to_string(bytes)
                    + " bytes in the cluster's log, over the limit of "
                    + std::to_string(entry_bytes_limit)
                    + "; are there too many tasks in the group, or too long "
                      "names?");
    if (operation_count_ > 0
        && part_bytes_ + launch.ByteSizeLong() > entry_bytes_limit)
      return fail(errc::too_large,
                  "a call with operations launches at most 4 MiB of tasks");
    size_t infos = 0;
    for (auto& task : launch.tasks())
      infos += task.task_info().size();
    if (infos > request_.task_infos_room)
      return fail(errc::limit_reached,
                  "the descriptions of all tasks in the cluster have reached "
                  "their limit, which bounds the memory of its masters");
    auto demand = can_launch(state_, request_.framework, request_.agent, launch,
                             pending_);
    if (!demand)
      return std::move(demand.error());
    for (const auto* used : {&demand->sum, &demand->shared})
      if (auto denied = rules_.check_owned(*used, true))
        return fail(code_of(denied), "a volume: " + text_of(denied));
    if (!pool_.contains(demand->shared))
      return fail(errc::invalid_resources,
                  "resources: the offers lack " + to_string(demand->shared));
    if (request_.unborrowed && pool_.contains(demand->sum))
      if (auto bad
          = take_unborrowed(*request_.unborrowed, launch, executor, *demand))
        return bad;
    if (pool_.subtract(demand->sum))
      return fail(errc::invalid_resources,
                  "resources: needs " + to_string(demand->sum)
                    + ", the offers have " + to_string(pool_) + " left");
    request_.task_infos_room -= infos;
    mounted_ += demand->shared.minus_saturated(mounted_);
    pending_.amount += demand->sum;
    for (auto& [id, amount] : demand->executors)
      pending_.executors.insert(id);
    for (auto& task : launch.tasks()) {
      pending_.tasks.insert(id_of<task_id>(task.task_id()));
      ++pending_.agent_tasks;
    }
    taken_ = std::move(*demand);
    return {};
  }

  /// Adds the launch whose needs were taken last.
  void commit(cluster::AcceptedLaunch launch, proposed_launch proposed) {
    auto bytes = launch.ByteSizeLong();
    if (plan_.parts.empty() || part_bytes_ + bytes > entry_bytes_limit)
      begin_part();
    part_bytes_ += bytes;
    auto& part = plan_.parts.back();
    *part.entry.add_launches() = std::move(launch);
    part.context.launches.push_back(std::move(proposed));
    part.context.amount += taken_.sum;
    for (auto& [id, amount] : taken_.executors)
      part.context.executors.insert(id);
  }

  void begin_part() {
    auto& part = plan_.parts.emplace_back();
    part.entry.mutable_framework_id()->set_value(request_.framework.text());
    part.entry.set_incarnation(request_.incarnation);
    part.entry.mutable_agent_id()->set_value(request_.agent.text());
    part.entry.set_role(request_.role);
    part.context.framework = request_.framework;
    part.context.role = request_.role;
    part.context.agent = request_.agent;
    part_bytes_ = 0;
  }

  void refuse(const v1::TaskInfo& task, v1::TaskStatus::Reason reason,
              std::string text) {
    plan_.refused.push_back(
      {task.task_id(), task.executor().executor_id(), reason, std::move(text)});
  }

  const cluster_state& state_;
  pending_launches pending_;
  accept_request request_;
  resources pool_;
  launch_screen screen_;
  accept_rules rules_{state_, request_, screen_};
  /// The agent after the operations so far.
  std::optional<agent_conversion> agent_;
  int operation_count_ = 0;
  /// Failed operations too: each may cost a walk over the agent.
  int attempts_ = 0;
  size_t operation_bytes_ = 0;
  std::set<std::string> operation_ids_;
  /// The shared volumes that the launches so far use.
  resources mounted_;
  /// Why a volume was not made, for the tasks that would mount it.
  status volume_refusal_;
  /// What the newest launch needs.
  launch_demand taken_;
  /// Of the launches in the newest part.
  size_t part_bytes_ = 0;
  accept_plan plan_;
};

} // namespace

accept_plan plan_accept(const cluster_state& state, pending_launches pending,
                        accept_request request) {
  return accept_builder{state, std::move(pending), std::move(request)}.build();
}

} // namespace agora
