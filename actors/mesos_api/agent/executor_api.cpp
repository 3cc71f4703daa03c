// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/executor_api.hpp"

#include "actors/mesos_api/node/call_stream.hpp"
#include "runtime/validation/framework_message.hpp"
#include "runtime/validation/mesos_rules.hpp"

namespace agora::mesos {

namespace {

using executor_call = v1::executor::Call;

/// With the token's container, so that only its holder finds the stream.
std::string executor_name(const executor_call& call, const principal_ptr& who) {
  return (who ? who->container_id() : "") + "/" + call.framework_id().value()
         + "/" + call.executor_id().value();
}

class executor_stream
  : public call_stream<session::ExecutorToAgent, session::AgentToExecutor,
                       executor_call> {
public:
  executor_stream(caf::actor_config& config, const agent_actor& agent,
                  const principal_ptr& who, table_ptr table, codec format,
                  std::string name)
    : call_stream(config, agent, session::EXECUTOR, who,
                  std::chrono::minutes{30}, std::move(table), format,
                  make_stream_id()),
      name_(std::move(name)) {
    // nop
  }

private:
  void on_input(http_call<executor_call>& input) override {
    pass(std::move(input.call), std::move(input.reply));
  }

  void on_body(session::AgentToExecutor& body) override {
    for (const auto& one : body.events()) {
      if (one.type() == event::SUBSCRIBED)
        enlist(name_);
      write(one);
    }
  }

  std::string name_;
};

} // namespace

void add_executor_api(router& routes, caf::actor_system& system,
                      const agent_actor& agent) {
  auto streams = std::make_shared<stream_table<executor_call>>();
  // The agent knows which executors were started without a token.
  routes.add(
    "api/v1/executor", permission::none, lane::direct,
    [&system, agent, streams](exchange& asked) -> answer {
      if (auto denied = is_authenticated(asked.who())
                          ? asked.check_access(permission::execute)
                          : status{})
        return denied;
      executor_call call;
      if (auto refusal = decode_call(asked.request, call))
        return *refusal;
      if (call.type() == executor_call::UNKNOWN)
        return call.has_type()
                 ? text_response(501, "UNKNOWN is not implemented")
                 : text_response(400, "type is missing or unknown");
      if (auto bad = check_mesos_call(call))
        return bad;
      if (auto bad = check_framework_message(call.message().data()))
        return bad;
      local_peer_actor<http_call<executor_call>> stream;
      if (call.type() == executor_call::SUBSCRIBE) {
        auto format = accepted_codec(asked.request);
        if (!format)
          return not_acceptable();
        stream
          = system.spawn<executor_stream>(agent, asked.who(), streams, *format,
                                          executor_name(call, asked.who()));
      } else if (auto known = streams->find(executor_name(call, asked.who()))) {
        stream = known->actor;
      } else {
        return text_response(403, "Executor is not subscribed");
      }
      caf::anon_send(stream,
                     http_call<executor_call>{std::move(call), asked.reply});
      return answered();
    });
}

} // namespace agora::mesos
