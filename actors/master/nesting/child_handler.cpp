// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/nesting/child_handler.hpp"

#include "storage/cluster/rules/nesting_rules.hpp"

#include <google/protobuf/util/message_differencer.h>

namespace agora {

namespace {

proposed_for_parent asker_of(session_number session,
                             const v1::scheduler::Call& call) {
  if (call.type() == v1::scheduler::Call::SET_CHILD)
    return {session, call.set_child().child().name(),
            call.set_child().request()};
  return {session, call.remove_child().name(), call.remove_child().request()};
}

} // namespace

void child_handler::take(session_number session, v1::scheduler::Call call) {
  constexpr size_t call_bytes = size_t{16} << 10;
  constexpr size_t queue_bytes = size_t{2} << 20;
  call.DiscardUnknownFields();
  auto bytes = call.ByteSizeLong();
  if (bytes > call_bytes)
    return answer(
      asker_of(session, call),
      fail(errc::too_large, "the child's description is larger than 16 KiB"));
  auto& queue = queues_[session];
  if (queue.bytes + bytes > queue_bytes)
    return answer(
      asker_of(session, call),
      fail(errc::limit_reached, "too many changes of children are waiting"));
  queue.bytes += bytes;
  queue.calls.push_back(std::move(call));
  if (queue.calls.size() == 1)
    advance(session);
}

void child_handler::refuse(session_number session,
                           const v1::scheduler::Call& call, const status& why) {
  answer(asker_of(session, call), why);
}

void child_handler::advance(session_number session) {
  auto parent = context_.frameworks.framework_of(session);
  const auto& calls = queues_.at(session).calls;
  while (parent && !calls.empty()) {
    const auto& record = *context_.state.find_framework(*parent);
    const auto& call = calls.front();
    auto why = asker_of(session, call);
    auto proposed = call.type() == v1::scheduler::Call::SET_CHILD
                      ? set(record, call.set_child(), why)
                      : remove(record, call.remove_child(), why);
    if (proposed && *proposed)
      return;
    finish_first(session, proposed ? status{} : proposed.error());
  }
  queues_.erase(session);
}

void child_handler::applied(const applied_entry& what,
                            const proposal_context& why) {
  if (const auto* parent = std::get_if<proposed_for_parent>(&why)) {
    if (what.ending)
      removals_[what.ending->framework].push_back(*parent);
    else
      settle(*parent, what.rejected);
  }
  if (!what.ended)
    return;
  if (auto waiting = removals_.extract(what.ended->framework))
    for (const auto& parent : waiting.mapped())
      settle(parent, {});
}

void child_handler::settle(const proposed_for_parent& to,
                           const status& refusal) {
  constexpr int retries_limit = 8;
  auto& queue = queues_.at(to.session);
  // The subtree of a recursive removal may have grown while it was logged.
  if (!refusal || !queue.calls.front().remove_child().recursive()
      || ++queue.retries > retries_limit)
    finish_first(to.session, refusal);
  advance(to.session);
}

result<bool> child_handler::set(const framework_record& parent,
                                const v1::scheduler::Call::SetChild& call,
                                const proposed_for_parent& why) {
  // An entry would hold up the offers of all roles that share a limit with it.
  if (auto known = parent.children.find(why.name);
      known != parent.children.end() && !known->second->is_ending()
      && google::protobuf::util::MessageDifferencer::Equals(
        known->second->lineage->declaration(), call.child()))
    return false;
  cluster::Entry entry;
  auto& change = *entry.mutable_child_set();
  change.mutable_parent_id()->set_value(parent.id.text());
  change.set_incarnation(context_.frameworks.incarnation_of(parent.id));
  *change.mutable_child() = call.child();
  change.set_force(call.force());
  auto plan = plan_child(context_.state, change);
  if (!plan)
    return std::move(plan.error());
  if (!call.force())
    for (const auto& [role, config] : plan->roles)
      if (auto err = context_.disk_quota.check_limits(context_.state, role,
                                                      config.limits))
        return err;
  roles_.hold_for(entry);
  context_.out.propose(std::move(entry), why);
  return true;
}

result<bool> child_handler::remove(const framework_record& parent,
                                   const v1::scheduler::Call::RemoveChild& call,
                                   const proposed_for_parent& why) {
  auto child = parent.children.find(call.name());
  if (child == parent.children.end())
    return false;
  if (auto bad = frameworks_.teardowns().begin(
        child->second->id, "removed by its parent", why, call.recursive()))
    return bad;
  return true;
}

void child_handler::finish_first(session_number session,
                                 const status& refusal) {
  auto& queue = queues_.at(session);
  answer(asker_of(session, queue.calls.front()), refusal);
  queue.bytes -= queue.calls.front().ByteSizeLong();
  queue.calls.pop_front();
  queue.retries = 0;
}

void child_handler::answer(const proposed_for_parent& to,
                           const status& refusal) {
  if (!context_.frameworks.framework_of(to.session))
    return;
  auto& told
    = *context_.out.to_scheduler(to.session, v1::scheduler::Event::CHILD_RESULT)
         .mutable_child_result();
  told.set_name(to.name);
  told.set_request(to.request);
  if (refusal)
    told.set_error(text_of(refusal));
}

} // namespace agora
