// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/task_output.hpp"
#include "tests/simulation/jobs/model_cluster.hpp"

namespace agora::jobs::simulated {

using v1::TaskStatus;
using v1::scheduler::Call;
using v1::scheduler::Event;

namespace {

/// Each task takes one.
constexpr int cpus_per_agent = 4;

v1::Offer model_offer(const std::string& id, const std::string& agent_id,
                      int cpus) {
  v1::Offer offer;
  offer.mutable_id()->set_value(id);
  offer.mutable_agent_id()->set_value(agent_id);
  offer.set_hostname(agent_id);
  offer.mutable_allocation_info()->set_role("*");
  for (auto [name, amount] : {std::pair{"cpus", cpus}, {"mem", 1024 * cpus}}) {
    auto& part = *offer.add_resources();
    part.set_name(name);
    part.set_type(v1::Value::SCALAR);
    part.mutable_scalar()->set_value(amount);
  }
  auto& ports = *offer.add_resources();
  ports.set_name("ports");
  ports.set_type(v1::Value::RANGES);
  ports.mutable_ranges()->add_range()->set_begin(1);
  ports.mutable_ranges()->mutable_range(0)->set_end(cpus);
  return offer;
}

} // namespace

model_cluster::model_cluster(timeline& time, task_checker& checker)
  : time_(time), checker_(checker) {
  while (machines_.size() < agent_count)
    machines_.push_back(add_agent());
}

void model_cluster::connect(listener scheduler) {
  scheduler_ = std::move(scheduler);
  is_subscribed_ = false;
  questions_.clear();
  demands_.clear();
  for (const auto& id : machines_) {
    agents_[id].offer.clear();
    agents_[id].refused_until = 0;
  }
}

void model_cluster::receive(const Call& call) {
  switch (call.type()) {
    case Call::SUBSCRIBE:
      is_suppressed_ = !call.subscribe().suppressed_roles().empty();
      return subscribe();
    case Call::SUPPRESS:
      is_suppressed_ = true;
      return;
    case Call::REVIVE:
      is_suppressed_ = false;
      for (const auto& id : machines_)
        agents_[id].refused_until = 0;
      return plan_offers(1);
    case Call::DECLINE:
      for (const auto& id : call.decline().offer_ids())
        take_offer(id, call.decline().filters(), 0);
      return;
    case Call::SET_DEMANDS:
      for (const auto& demand : call.set_demands().demands())
        if (demands_.erase(demand.name()); demand.count() > 0)
          demands_[demand.name()] = demand;
      return plan_offers(1);
    case Call::ACCEPT:
      return accept(call.accept());
    case Call::ACKNOWLEDGE:
      return acknowledge(call.acknowledge());
    case Call::KILL:
      return kill(call.kill());
    case Call::RECONCILE:
      return reconcile(call.reconcile());
    default:
      time_.require(false, Call::Type_Name(call.type()), "is not modelled");
  }
}

void model_cluster::subscribe() {
  is_subscribed_ = true;
  Event event;
  event.set_type(Event::SUBSCRIBED);
  event.mutable_subscribed()->mutable_framework_id()->set_value("jobs");
  scheduler_(event);
  for (auto& [id, one] : tasks_)
    later(time_.random_duration(second), one, [this](task& repeated) {
      exchange_messages(repeated);
    });
  plan_offers(1);
}

void model_cluster::plan_offers(int64_t delay) {
  time_.after(delay, [this] {
    send_offers();
  });
}

int model_cluster::offerable_cpus(const std::string& agent_id) {
  const auto& one = agents_[agent_id];
  auto cpus
    = cpus_per_agent - static_cast<int>(unended_tasks_on(agent_id).size());
  auto is_refused = time_.now() < one.refused_until && cpus <= one.refused_cpus;
  return one.state > contact::silent || !one.offer.empty() || is_refused ? 0
                                                                         : cpus;
}

void model_cluster::add_offer(Event& event, const std::string& agent_id,
                              int cpus, const std::string& demand) {
  if (cpus <= 0)
    return;
  auto& one = agents_[agent_id];
  one.offer = "offer-" + std::to_string(++last_id_);
  one.offered_cpus = cpus;
  one.offered_demand = demand;
  auto& offer = *event.mutable_offers()->add_offers()
    = model_offer(one.offer, agent_id, cpus);
  if (!demand.empty())
    offer.set_demand(demand);
}

/// It holds no room, and preempts only as a fault.
void model_cluster::serve_demand(const v1::Demand& demand, Event& event) {
  auto left = static_cast<int>(demand.count());
  std::map<std::string, int> shares;
  for (const auto& id : machines_) {
    if (!agents_[id].offer.empty()
        && agents_[id].offered_demand == demand.name())
      return;
    if (std::ranges::count(demand.excluded_agents(), id, &v1::AgentID::value)
        == 0)
      left -= shares[id] = std::min(left, offerable_cpus(id));
  }
  if (left == 0 || !demand.all_or_none())
    for (const auto& [id, cpus] : shares)
      add_offer(event, id, cpus, demand.name());
}

void model_cluster::send_offers() {
  if (!is_subscribed_)
    return;
  Event event;
  event.set_type(Event::OFFERS);
  for (const auto& [name, demand] : demands_)
    serve_demand(demand, event);
  if (!is_suppressed_)
    for (const auto& id : machines_)
      add_offer(event, id, offerable_cpus(id), "");
  if (event.has_offers())
    scheduler_(event);
}

bool model_cluster::take_offer(const v1::OfferID& id,
                               const v1::Filters& filters, int used) {
  for (const auto& agent_id : machines_) {
    auto& one = agents_[agent_id];
    if (one.offer != id.value())
      continue;
    time_.require(used <= one.offered_cpus, one.offer, "is overdrawn");
    auto refusal = static_cast<int64_t>(filters.refuse_seconds() * second);
    one.offer.clear();
    one.refused_cpus = one.offered_cpus - used;
    one.refused_until = time_.now() + refusal;
    plan_offers(1);
    plan_offers(refusal + 1);
    return true;
  }
  return false;
}

void model_cluster::accept(const Call::Accept& call) {
  auto is_valid = true;
  for (const auto& id : call.offer_ids())
    is_valid &= take_offer(id, call.filters(), call.operations_size());
  for (const auto& operation : call.operations()) {
    const auto& infos = operation.launch().task_infos();
    for (const auto& info : infos)
      launch(info, call.gang() ? infos[0].task_id().value() : "", is_valid);
  }
}

void model_cluster::launch(const v1::TaskInfo& info, const std::string& gang,
                           bool is_valid) {
  task one{info.task_id().value(), info.agent_id().value(),
           info.max_completion_time().nanoseconds() / 1'000'000};
  if (!is_valid)
    return tell(
      status_of(one, v1::TASK_DROPPED, TaskStatus::REASON_INVALID_OFFERS));
  one.is_preemptible = info.has_preemptible();
  one.is_broken = info.command().value() == failing_command;
  one.gang = gang;
  for (const auto& variable : info.command().environment().variables())
    if (variable.name() == "JOB_WORKFLOW" && has_output_file(info))
      one.outputs = "SOURCE=" + variable.value() + "\n";
  one.known
    = status_of(one, v1::TASK_STAGING, TaskStatus::REASON_RECONCILIATION);
  tasks_[one.id] = one;
  time_.require(std::ssize(unended_tasks_on(one.agent_id)) <= cpus_per_agent,
                one.agent_id, "is overdrawn");
  // An agent that is only slow must not have its task replaced.
  auto longest = time_.random.chance(0.02) ? 20 * minute : second;
  later(time_.random_duration(longest), one, [this](task& sent) {
    exchange_messages(sent);
  });
}

void model_cluster::acknowledge(const Call::Acknowledge& call) {
  auto found = tasks_.find(call.task_id().value());
  if (found == tasks_.end())
    return;
  auto& one = found->second;
  if (one.updates.empty() || one.updates.front().uuid() != call.uuid())
    return;
  if (calls::is_terminal(one.known.state()))
    return retire(one);
  if (agents_[one.agent_id].state == contact::attached)
    one.updates.pop_front();
  exchange_messages(one);
}

void model_cluster::kill(const Call::Kill& call) {
  const auto& id = call.task_id().value();
  if (auto found = tasks_.find(id); found != tasks_.end()) {
    found->second.is_kill_requested = true;
    return exchange_messages(found->second);
  }
  questions_[id] = call.agent_id().value();
  answer_questions();
}

void model_cluster::reconcile(const Call::Reconcile& call) {
  if (call.tasks().empty())
    for (const auto& [id, one] : tasks_)
      questions_[id] = one.agent_id;
  for (const auto& asked : call.tasks())
    questions_[asked.task_id().value()] = asked.agent_id().value();
  answer_questions();
}

void model_cluster::answer_questions() {
  std::erase_if(questions_, [&](const auto& question) {
    auto answer = state_of({question.first, question.second});
    if (!answer)
      return false;
    answer->clear_uuid();
    answer->clear_data();
    answer->set_source(TaskStatus::SOURCE_MASTER);
    if (answer->reason() != TaskStatus::REASON_TASK_UNKNOWN)
      answer->set_reason(TaskStatus::REASON_RECONCILIATION);
    tell(*answer);
    return true;
  });
}

std::optional<TaskStatus> model_cluster::state_of(const task& asked) const {
  if (auto found = tasks_.find(asked.id); found != tasks_.end()) {
    const auto& one = found->second;
    if (agents_.at(one.agent_id).state == contact::detached
        && !calls::is_terminal(one.known.state()))
      return std::nullopt;
    return one.known;
  }
  if (auto found = retired_.find(asked.id); found != retired_.end())
    return found->second;
  constexpr auto reason = TaskStatus::REASON_RECONCILIATION;
  if (!agents_.contains(asked.agent_id))
    return status_of(asked, v1::TASK_UNKNOWN, reason);
  switch (agents_.at(asked.agent_id).state) {
    case contact::detached:
      return std::nullopt;
    case contact::unreachable:
      return status_of(asked, v1::TASK_UNREACHABLE, reason);
    case contact::gone:
      return status_of(asked, v1::TASK_GONE_BY_OPERATOR, reason);
    default:
      return status_of(asked, v1::TASK_GONE, TaskStatus::REASON_TASK_UNKNOWN);
  }
}

TaskStatus model_cluster::status_of(const task& one, v1::TaskState state,
                                    TaskStatus::Reason reason) const {
  TaskStatus update;
  update.mutable_task_id()->set_value(one.id);
  update.mutable_agent_id()->set_value(one.agent_id);
  update.set_state(state);
  update.set_reason(reason);
  update.set_source(TaskStatus::SOURCE_MASTER);
  update.set_timestamp(static_cast<double>(time_.now()) / second);
  return update;
}

void model_cluster::tell(const TaskStatus& update) {
  if (!is_subscribed_)
    return;
  if (update.reason() != TaskStatus::REASON_TASK_UNKNOWN)
    checker_.reported(update.task_id().value());
  Event event;
  event.set_type(Event::UPDATE);
  *event.mutable_update()->mutable_status() = update;
  scheduler_(event);
}

void model_cluster::retire(const task& one) {
  retired_[one.id] = one.known;
  tasks_.erase(tasks_.find(one.id));
}

void model_cluster::check_settled() const {
  for (const auto& [id, one] : tasks_)
    time_.require(false, id, "has no acknowledged end");
  time_.require(is_suppressed_ && demands_.empty(), "the idle scheduler",
                "asks for offers");
}

} // namespace agora::jobs::simulated
