// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What a shard answers to other shards, and to its administrator's commands.
#include "actors/durable/rules.hpp"
#include "actors/durable/shard/shard_machine.hpp"
#include "actors/durable/shard/stored_keys.hpp"

namespace agora::shards {

void shard_machine::take_request(uint64_t session, Request request,
                                 shard_time now) {
  // A backup that is killed must not stop the shard.
  constexpr std::chrono::seconds longest_hold{10};
  status refusal;
  if (serves() == request.has_load()) {
    refusal = serves() ? fail(errc::conflict, "the service has data already")
                       : fail(errc::unreachable, "the service is not ready");
  } else if (request.has_call()) {
    refusal = take_call(session, request, now);
  } else if (hold_
             && (request.has_delivery() || request.has_settle()
                 || (request.has_hold() && request.hold() != hold_->backup))) {
    refusal = fail(errc::conflict, "a backup is about to begin; try again");
  } else if (request.has_hold()) {
    if (!hold_)
      hold_ = hold{request.hold(), now.steady + longest_hold};
    hold_->unanswered.push_back(reply_to(session, request.number(), {}));
  } else {
    auto answer = answer_member(request);
    commits_.add(reply_to(session, request.number(), std::move(answer)));
    if (state_.open_bytes() >= part_bytes)
      close_round();
  }
  if (refusal)
    refusals_.push_back(
      reply_to(session, request.number(), answer_with(refusal)));
}

Answer shard_machine::answer_member(Request& request) {
  switch (request.kind_case()) {
    case Request::kDelivery:
      return answer_with(take_delivery(*request.mutable_delivery()));
    case Request::kInspect:
      return inspect(request.inspect());
    case Request::kListFacts:
      return list_facts();
    case Request::kListDead: {
      ActorView view;
      letters_.list(keys::dead, request.list_dead(), view);
      return answer_with(view);
    }
    case Request::kSettle:
      letters_.settle(request.settle());
      has_new_counters_ = true;
      return {};
    case Request::kLoad:
      return answer_with(load(request.load()));
    default:
      return answer_with(
        fail(errc::version_mismatch, "this member does not know that request"));
  }
}

status shard_machine::take_delivery(Delivery& delivery) {
  if (delivery.from() >= settings_.logs.size()
      || delivery.log() != settings_.logs[delivery.from()])
    return fail(errc::wrong_cluster, "the letters are of another service");
  has_new_counters_ = true;
  return letters_.receive(std::move(delivery));
}

Answer shard_machine::inspect(const std::string& actor) {
  if (auto bad = check_actor_name(actor))
    return answer_with(bad);
  ActorView view;
  view.set_leader(settings_.address);
  view.set_state(state_.get(std::string{keys::actors} + actor).value_or(""));
  for (auto prefix : {keys::inbox, keys::timers, keys::dead})
    letters_.list(prefix, actor, view);
  return answer_with(view);
}

Answer shard_machine::list_facts() {
  Entry facts;
  auto& counters = *facts.add_changes();
  counters.set_key(std::string{keys::counters});
  counters.set_value(counters_.SerializeAsString());
  state_.scan(keys::facts, {}, [&](auto key, auto value) {
    auto& fact = *facts.add_changes();
    fact.set_key(std::string{key});
    fact.set_value(std::string{value});
    return visit::more;
  });
  return answer_with(facts);
}

// The members start again before they serve, and read the state then.
status shard_machine::load(const std::string& payload) {
  Entry entry;
  if (!entry.ParseFromString(payload))
    return fail(errc::malformed_message, "the backup is damaged");
  for (auto& change : *entry.mutable_changes())
    state_.change_unread(std::move(change));
  return {};
}

} // namespace agora::shards
