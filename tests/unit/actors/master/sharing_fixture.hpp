// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resource_operations.hpp"
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <string>
#include <vector>

namespace agora::test {

/// A master, and short words for operators' requests and for operations.
class SharingTest : public master_test {
protected:
  using master_test::master_test;
  using operation = v1::Offer::Operation;
  using capability = v1::FrameworkInfo::Capability;
  using words = std::vector<std::string>;

  /// @param request In Protobuf's text format.
  session::ToolResponse ask(const std::string& request) {
    session::ToolRequest parsed;
    EXPECT_TRUE(
      google::protobuf::TextFormat::ParseFromString(request, &parsed));
    return bench.ask(parsed);
  }

  /// The error's text; empty if the request was done.
  std::string error_of(const std::string& request) {
    return ask(request).error().text();
  }

  std::string change(const peer& agent, operation::Type type,
                     const resources& what) {
    session::ToolRequest request;
    request.mutable_change_resources()->mutable_agent_id()->set_value(agent.id);
    *request.mutable_change_resources()->add_operations()
      = make_operation(type, what);
    return bench.ask(request).error().text();
  }

  static resources reserved(const std::string& role,
                            const std::string& amount) {
    return *amount_of(amount).retagged([&](const resource_tag& tag) {
      return tag.refined({role});
    });
  }

  static resources volume(const std::string& id, bool shared = false,
                          int64_t mib = 10) {
    auto size = scalar_amount::of_milli(mib * 1000);
    return *resources::of(
      "disk", size,
      resource_tag{{{"db"}}, persistent_volume{id, size, id, shared}});
  }

  static operation named(const std::string& id, operation::Type type,
                         const resources& what) {
    auto made = make_operation(type, what);
    made.mutable_id()->set_value(id);
    return made;
  }

  static operation launching(const std::string& id, const peer& agent,
                             resources amount, const resources& more = {}) {
    operation made;
    made.set_type(operation::LAUNCH);
    amount += more;
    auto& task = *made.mutable_launch()->add_task_infos()
      = command_task(id, agent.id, "cpus:1");
    *task.mutable_resources() = resources_to_wire(amount);
    return made;
  }

  /// Accepts all offers of the framework.
  void accept(const peer& framework, const std::vector<operation>& operations) {
    words ids;
    for (const auto& offer : offers_of(framework))
      offers.erase(ids.emplace_back(offer.id().value()));
    auto what = accept_call(framework.id, ids);
    what.mutable_accept()->mutable_operations()->Assign(operations.begin(),
                                                        operations.end());
    bench.call(framework.session, what);
  }

  /// "id STATE: message" of what the framework was told since the last call.
  words outcomes(const peer& framework) {
    read(framework.session);
    words all;
    for (const auto& got : std::exchange(all_events[framework.session], {})) {
      if (!got.has_update_operation_status())
        continue;
      last_outcome = got.update_operation_status().status();
      all.push_back(
        last_outcome.operation_id().value() + " "
        + v1::OperationState_Name(last_outcome.state()).substr(10)
        + (last_outcome.has_message() ? ": " + last_outcome.message() : ""));
    }
    return all;
  }

  std::string total(const peer& agent) {
    return to_string(record(agent).total);
  }

  v1::OperationStatus last_outcome;
};

} // namespace agora::test
