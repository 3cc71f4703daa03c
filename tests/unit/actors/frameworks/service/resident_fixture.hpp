// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {

/// Plays a master with one agent, which applies operations on reservations.
class ResidentTest : public ServiceTest {
protected:
  void create(const std::string& more = {}) {
    put("/db", more
                 + "'cmd':'x','container':{'volumes':[{'containerPath':'data','"
                   "mode':'RW','persistent':{'size':10}}]}");
  }

  void start(const std::string& more = {}) {
    create(more);
    EXPECT_EQ(offer_agent(), "RESERVE CREATE LAUNCH");
    report_health(task(), true);
  }

  /// Ends the killed tasks, and offers what is free.
  /// @returns the types of the operations that the scheduler answers with.
  std::string offer_agent() {
    while (!killed.empty())
      update(std::string{*killed.begin()}, v1::TASK_KILLED);
    auto free = total;
    for (const auto& entry : tasks)
      free -= *resources_from_wire(entry.second.resources());
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::OFFERS);
    auto& made = *event.mutable_offers()->add_offers();
    made.mutable_id()->set_value("offer");
    made.mutable_framework_id()->set_value("own");
    made.mutable_agent_id()->set_value(host);
    made.set_hostname(host);
    made.mutable_features()->add_networks("dev");
    made.mutable_allocation_info()->set_role("services");
    *made.mutable_resources() = resources_to_wire(free);
    all_calls.clear();
    handle(event);
    std::string types;
    for (const auto& call : std::exchange(all_calls, {})) {
      for (const auto& operation : call.accept().operations()) {
        types += (types.empty() ? "" : " ")
                 + v1::Offer::Operation::Type_Name(operation.type());
        delayed.push_back(operation);
      }
    }
    if (!master_lags)
      apply_delayed();
    return types;
  }

  void apply_delayed() {
    for (const auto& operation : std::exchange(delayed, {})) {
      if (operation.has_launch() || operation.has_launch_group())
        continue;
      auto change = conversion_of(operation);
      ASSERT_TRUE(change);
      ASSERT_FALSE(total.subtract(change->consumed));
      total += change->converted;
      v1::scheduler::Event event;
      auto& done = *event.mutable_update_operation_status()->mutable_status();
      done.set_state(v1::OPERATION_FINISHED);
      done.mutable_agent_id()->set_value(host);
      *done.mutable_operation_id() = operation.id();
      *done.mutable_converted_resources()
        = resources_to_wire(change->converted);
      if (operation.has_id())
        handle(event);
    }
  }

  /// Answers the scheduler's next question about the agent.
  void report_agent_gone() {
    all_calls.clear();
    pass(5000);
    for (const auto& call : std::exchange(all_calls, {}))
      for (const auto& asked : call.reconcile().tasks())
        update(asked.task_id().value(), v1::TASK_GONE_BY_OPERATOR);
    total = whole;
  }

  /// Sends an inverse offer. One for volumes names all that the agent has.
  void ask_to_leave(const std::string& id) {
    v1::scheduler::Event event;
    auto& asked = *event.mutable_inverse_offers()->add_inverse_offers();
    asked.mutable_id()->set_value(id);
    asked.mutable_agent_id()->set_value(host);
    if (id.starts_with("volume-"))
      *asked.mutable_resources() = resources_to_wire(total);
    handle(event);
  }

  void rescind(const std::string& id) {
    v1::scheduler::Event event;
    event.mutable_rescind_inverse_offer()
      ->mutable_inverse_offer_id()
      ->set_value(id);
    handle(event);
  }

  bool needs_data() const {
    return tasks.at(task()).command().needs_volume_data();
  }

  void end_task(v1::TaskState state) {
    update(task(), state);
    pass(5000);
  }

  std::string task() const {
    return tasks.empty() ? "" : tasks.begin()->first;
  }

  bool has_record() const {
    auto next = stored.lower_bound("reserved/");
    return next != stored.end() && next->first.starts_with("reserved/");
  }

  const resources whole
    = *parse_resources("cpus:4;mem:1024;disk:100;ports:[31000-31009]");
  resources total = whole;
  std::string host = "a";
  bool master_lags = false;
  std::vector<v1::Offer::Operation> delayed;
};

} // namespace agora::service
