// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/call_access.hpp"
#include "actors/master/agents/machine_handler.hpp"
#include "actors/master/machine/master_machine.hpp"
#include "actors/master/tasks/executor_shutdown.hpp"
#include "actors/master/tasks/image_pulls.hpp"
#include "actors/master/tasks/task_relays.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/validation/call_validator.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"

namespace agora {

// How master_machine checks schedulers' calls, and hands them on.

void master_machine::from_scheduler(session_number session,
                                    session::SchedulerToMaster& body) {
  if (!context_.open_sessions.contains(session))
    return; // Nobody is left who would hear of it.
  if (body.pipelined_updates())
    tasks_.pipeline_updates(session);
  // A page of frameworks with their reports must fit into one answer.
  constexpr size_t runtime_bytes_limit = size_t{16} << 10;
  if (body.has_runtime() && body.runtime().size() <= runtime_bytes_limit)
    context_.scheduler_runtimes[session] = {body.runtime(), context_.now};
  auto& number = calls_of_[session];
  auto who = context_.principal_of(session);
  for (auto& call : *body.mutable_calls()) {
    context_.counters.count(call);
    auto record
      = who ? audit_of(*who, call, context_.frameworks.framework_of(session),
                       context_.state)
            : std::nullopt;
    auto first = context_.out.proposals.size();
    auto type = call.type();
    if (type == v1::scheduler::Call::SUBSCRIBE
        && is_mesos_compatible(call.subscribe().framework_info()))
      receipts_.enable(session);
    handle({session, ++number, body.driver(), body.returns(), body.key()},
           call);
    if (record)
      audit_proposal(first, std::move(*record));
    auto last = context_.out.proposals.size();
    receipts_.call_handled({session, number}, type,
                           last == first ? 0 : in_flight() + last,
                           context_.out);
  }
  if (body.heartbeat())
    frameworks_.heartbeat(session);
  for (auto& request : *body.mutable_state_requests())
    states_.handle(session, request);
}

void master_machine::handle(const call_origin& from,
                            v1::scheduler::Call& call) {
  auto session = from.session;
  const auto& name = v1::scheduler::Call::Type_Name(call.type());
  auto framework = context_.frameworks.framework_of(session);
  auto bad = check_call(call);
  if (!bad
      && is_mesos_compatible(framework
                               ? context_.state.find_framework(*framework)->info
                               : call.subscribe().framework_info()))
    bad = check_mesos_call(call);
  if (bad) {
    if (!framework)
      return frameworks_.refuse(session, text_of(bad));
    // Its tasks and offers must not be left without an answer.
    if (call.type() == v1::scheduler::Call::ACCEPT)
      offers_.refuse(*framework, call.accept(), bad);
    return context_.out.refuse_call(from, call.type(), bad);
  }
  if (call.type() == v1::scheduler::Call::SUBSCRIBE) {
    if (framework)
      return; // A retry that crossed the answer.
    return frameworks_.subscribe(from, *call.mutable_subscribe());
  }
  if (!framework && call.type() == v1::scheduler::Call::WATCH_FRAMEWORKS
      && call.watch_frameworks().whole_cluster()
      && call.watch_frameworks().with_placements()) {
    if (auto refusal = watches_.begin_for_balancer(session))
      frameworks_.refuse(session, text_of(refusal), code_of(refusal));
    return;
  }
  if (!framework)
    return frameworks_.refuse(session,
                              name + " came before the framework subscribed");
  if (call.has_framework_id()
      && call.framework_id().value() != framework->text())
    return context_.out.refuse_call(
      from, call.type(),
      fail(errc::invalid_argument, name
                                     + ": framework_id is not that of this "
                                       "session's framework"));
  if (auto denied = authorize_call(context_.principal_of(session), call,
                                   *framework, context_.state)) {
    context_.audit_refusal(session, ascii_lower(name), framework->text(),
                           denied);
    if (call.type() == v1::scheduler::Call::SET_CHILD)
      return children_.refuse(session, call, denied);
    return context_.out.refuse_call(from, call.type(), denied);
  }
  handle_subscribed(*framework, from, call);
}

void master_machine::handle_subscribed(const framework_id& framework,
                                       const call_origin& from,
                                       v1::scheduler::Call& call) {
  using wire = v1::scheduler::Call;
  ++context_.frameworks.tallies[framework].calls[call.type()];
  switch (call.type()) {
    case wire::TEARDOWN:
      if (auto bad = frameworks_.teardowns().begin(
            framework, "torn down by its scheduler"))
        context_.out.refuse_call(from, call.type(), bad);
      return;
    case wire::WATCH_FRAMEWORKS:
      return watches_.begin(framework, from, call.watch_frameworks());
    case wire::SET_CHILD:
    case wire::REMOVE_CHILD:
      return children_.take(from.session, std::move(call));
    case wire::ACCEPT:
      return offers_.accept(framework, from, *call.mutable_accept());
    case wire::SET_DEMANDS:
      if (auto bad = demands_.set(framework, *call.mutable_set_demands()))
        context_.out.refuse_call(from, call.type(), bad);
      return;
    case wire::DECLINE:
      return offers_.decline(framework, call.decline());
    case wire::REVIVE:
      return frameworks_.revive(framework, call.revive());
    case wire::SUPPRESS:
      return frameworks_.suppress(framework, call.suppress());
    case wire::KILL:
      return tasks_.kill(framework, call.kill());
    case wire::ACKNOWLEDGE:
      return tasks_.acknowledge(framework, call.acknowledge());
    case wire::RECONCILE:
      if (auto bad = tasks_.reconcile(framework, call.reconcile()))
        context_.out.refuse_call(from, call.type(), bad);
      return;
    case wire::MESSAGE:
    case wire::SHUTDOWN:
    case wire::WRITE_FILES:
      if (auto bad = offers_.launches().relay(framework, call))
        context_.out.refuse_call(from, call.type(), bad);
      else if (call.type() == wire::SHUTDOWN)
        propose_kills_of(context_, framework, call.shutdown());
      return;
    case wire::GROW_VOLUME:
      return growth_.take(framework, call.grow_volume());
    case wire::READ_USAGE:
      return relay_usage_request(context_, framework, call.read_usage());
    case wire::PULL_IMAGE:
      return relay_pull_request(context_, framework, from.session,
                                call.pull_image());
    case wire::LIST_AGENTS:
      return listing_.answer(from.session, framework, call.list_agents());
    case wire::LIST_ORPHANS:
    case wire::ADOPT:
      return orphans_.handle(framework, from.session, call);
    case wire::UPDATE_FRAMEWORK:
      return frameworks_.update(framework, from,
                                *call.mutable_update_framework());
    case wire::ACKNOWLEDGE_OPERATION_STATUS:
      return operations_.acknowledge(framework,
                                     call.acknowledge_operation_status());
    case wire::RECONCILE_OPERATIONS:
      return operations_.reconcile(framework, call.reconcile_operations());
    case wire::ACCEPT_INVERSE_OFFERS:
    case wire::DECLINE_INVERSE_OFFERS:
      return machine_handler{context_}.take_answer(framework, call);
    case wire::REQUEST:
      return; // A hint.
    default:
      return context_.out.refuse_call(
        from, call.type(),
        fail(errc::invalid_argument,
             "the call has no type that this master knows"));
  }
}

} // namespace agora
