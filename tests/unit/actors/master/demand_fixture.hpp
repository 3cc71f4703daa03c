// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/unit/actors/master/sharing_fixture.hpp"

namespace agora::test {

/// A master with the real allocator, and frameworks that state demands.
class DemandTest : public SharingTest {
protected:
  using SharingTest::SharingTest;

  /// It suppresses ordinary offers.
  peer join(const std::string& role = "*", const std::string& id = {}) {
    auto session = bench.open();
    auto what = subscribe_call({id, {role}, 600});
    what.mutable_subscribe()->add_suppressed_roles(role);
    bench.call(session, what);
    read(session);
    return {session,
            all_events[session].at(0).subscribed().framework_id().value()};
  }

  /// @param fields In Protobuf's text format.
  static v1::Demand demand_of(const std::string& shape,
                              const std::string& fields = {}) {
    v1::Demand made;
    made.set_name("d");
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(fields, &made));
    *made.mutable_resources() = wire_of(shape);
    return made;
  }

  void demand(const peer& framework, const std::string& shape,
              const std::string& fields = {}) {
    auto what = call_of(call::SET_DEMANDS, framework.id);
    *what.mutable_set_demands()->add_demands() = demand_of(shape, fields);
    bench.call(framework.session, what);
  }

  /// Sends the call and withdraws the demand, in one turn.
  void serve(const peer& framework, const call& what) {
    session::SchedulerToMaster body;
    *body.add_calls() = what;
    auto& withdrawal = *body.add_calls()
      = call_of(call::SET_DEMANDS, framework.id);
    *withdrawal.mutable_set_demands()->add_demands()
      = demand_of("cpus:1", "count: 0");
    bench.from_scheduler(framework.session, body);
  }

  /// An ACCEPT of all of the framework's offers.
  call accept_all(const peer& framework,
                  const std::vector<v1::TaskInfo>& tasks) {
    words ids;
    for (const auto& offer : offers_of(framework))
      offers.erase(ids.emplace_back(offer.id().value()));
    auto what = accept_call(framework.id, ids);
    add_launch(what, tasks);
    return what;
  }

  std::vector<event> events_of(const peer& framework, event::Type type) {
    read(framework.session);
    auto all = all_events[framework.session];
    std::erase_if(all, [&](const event& one) {
      return one.type() != type;
    });
    return all;
  }

  v1::DemandStatus last_status(const peer& framework) {
    auto all = events_of(framework, event::DEMANDS);
    return all.empty() ? v1::DemandStatus{}
                       : *all.back().demands().statuses().rbegin();
  }

  /// The status that the framework gets when the agent reports this state.
  v1::TaskStatus finish(const peer& agent, const peer& framework,
                        const std::string& task,
                        v1::TaskState state = v1::TASK_KILLED) {
    news(framework);
    report(agent, framework, task, state, "end of " + task);
    return news(framework).at(0);
  }

  /// Of the first task that has news.
  std::string refusal(const peer& framework) {
    auto first = news(framework).at(0);
    EXPECT_EQ(first.state(), v1::TASK_ERROR);
    return first.message();
  }
};

} // namespace agora::test
