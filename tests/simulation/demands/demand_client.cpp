// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/demands/demand_client.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <algorithm>

namespace agora::simulation {

namespace {

constexpr double demanded_mem = 128;

/// Sets the resources of a task or an executor, as revocable as the offer's.
template <class Info>
void take_from_offer(const v1::Offer& offer, double cpus, double mem,
                     Info& to) {
  to.clear_resources();
  *to.add_resources() = calls::scalar("cpus", cpus);
  *to.add_resources() = calls::scalar("mem", mem);
  if (offer.resources(0).has_revocable())
    for (auto& resource : *to.mutable_resources())
      resource.mutable_revocable();
}

std::vector<v1::OfferID> ids_of_offers(const std::vector<v1::Offer>& offers) {
  std::vector<v1::OfferID> ids(offers.size());
  std::ranges::transform(offers, ids.begin(), &v1::Offer::id);
  return ids;
}

} // namespace

demand_client::demand_client(world& sim, framework_ledger& ledger,
                             call_sender send)
  : sim_(sim),
    ledger_(ledger),
    send_(std::move(send)),
    random_(sim.random().fork()) {
  // nop
}

void demand_client::restate() {
  auto count = ledger_.wanted();
  if (count > 0 && terms().gang > 0)
    count = terms().gang;
  if (terms().is_revocable || std::exchange(stated_, count) == count)
    return;
  v1::Demand demand;
  demand.set_name(ledger_.character().name);
  demand.set_role(ledger_.character().roles.front());
  *demand.add_resources() = calls::scalar("cpus", terms().cpus);
  *demand.add_resources() = calls::scalar("mem", demanded_mem);
  demand.set_count(static_cast<uint32_t>(count));
  demand.set_priority(terms().priority);
  demand.set_preemptible(terms().is_preemptible);
  demand.set_all_or_none(terms().gang > 0);
  demand.set_packed(terms().is_packed);
  auto oversized = demand;
  oversized.set_name(oversized_demand);
  *oversized.mutable_resources(0) = calls::scalar("cpus", 9);
  send_(calls::set_demands({demand, oversized}));
}

void demand_client::handle(const v1::scheduler::Event& event) {
  // Otherwise the master has to end the drain.
  if (event.has_preemption() && random_.chance(0.5))
    send_(calls::kill(event.preemption().task_id()));
  if (event.has_demands() && sim_.is_verbose())
    sim_.say(ledger_.character().name + " hears "
             + event.demands().ShortDebugString());
  if (const auto& news = event.update().status();
      event.has_update() && news.state() == v1::TASK_ERROR
      && news.message().find("borrowed") != std::string::npos)
    sim_.violated("task " + news.task_id().value()
                  + " is refused: " + news.message());
  std::vector<v1::Offer> together;
  for (const auto& offer : event.offers().offers()) {
    if (!takes(offer))
      continue;
    if (terms().gang > 0)
      together.push_back(offer);
    else
      answer({offer});
  }
  if (!together.empty())
    answer(together);
}

void demand_client::answer(const std::vector<v1::Offer>& offers) {
  ledger_.offered();
  // It is left to run out, or to be rescinded.
  if (random_.chance(ledger_.character().hoards / 4))
    return;
  if (ledger_.wanted() == 0 || random_.chance(ledger_.character().declines))
    return send_(calls::decline(ids_of_offers(offers)));
  if (terms().gang > 0)
    launch_gang(offers);
  else
    launch(offers.front());
  stated_.reset();
  restate();
}

void demand_client::launch_gang(const std::vector<v1::Offer>& offers) {
  std::vector<v1::TaskInfo> tasks;
  for (const auto& offer : offers)
    for (uint32_t i = 0; i < offer.demand_tasks(); ++i)
      tasks.push_back(make_task(offer, terms().cpus, demanded_mem));
  if (tasks.size() != terms().gang)
    sim_.violated(ledger_.character().name + " is offered room for "
                  + std::to_string(tasks.size()) + " tasks of its gang of "
                  + std::to_string(terms().gang));
  send_(calls::launch_gang(ids_of_offers(offers), std::move(tasks)));
}

void demand_client::launch(const v1::Offer& offer) {
  auto room = offer.has_demand()
                ? offer.demand_tasks()
                : static_cast<uint32_t>(
                  std::min(calls::amount_of(offer, "cpus") / terms().cpus,
                           calls::amount_of(offer, "mem") / demanded_mem));
  std::vector<v1::Offer::Operation> operations;
  while (operations.size() < room && ledger_.wanted() > 0)
    operations.push_back(
      random_.chance(ledger_.character().groups)
        ? make_group(offer)
        : calls::launch({make_task(offer, terms().cpus, demanded_mem)}));
  send_(calls::accept({offer.id()}, std::move(operations)));
}

v1::Offer::Operation demand_client::make_group(const v1::Offer& offer) {
  std::vector tasks{make_task(offer, terms().cpus / 2, demanded_mem / 2),
                    make_task(offer, terms().cpus / 4, demanded_mem / 4)};
  v1::ExecutorInfo executor;
  executor.set_type(v1::ExecutorInfo::DEFAULT);
  executor.mutable_executor_id()->set_value("group."
                                            + tasks.front().task_id().value());
  *executor.mutable_framework_id() = offer.framework_id();
  take_from_offer(offer, terms().cpus / 4, demanded_mem / 4, executor);
  return calls::launch_group(std::move(executor), std::move(tasks));
}

v1::TaskInfo demand_client::make_task(const v1::Offer& offer, double cpus,
                                      double mem) {
  auto behavior = ledger_.next_task(sim_.current(), random_);
  if (terms().gang > 0)
    behavior.task += gang_mark;
  if (terms().is_preemptible || terms().is_revocable)
    behavior.task += opted_in_mark;
  auto task
    = calls::shell_task(offer, behavior.task, to_command(behavior), cpus, mem);
  take_from_offer(offer, cpus, mem, task);
  if (terms().is_preemptible) {
    task.mutable_preemptible()->set_priority(terms().priority);
    task.mutable_preemptible()->mutable_drain()->set_nanoseconds(
      terms().drain.count());
  }
  ledger_.launched(behavior.task, id_of<agent_id>(offer.agent_id()));
  return task;
}

} // namespace agora::simulation
