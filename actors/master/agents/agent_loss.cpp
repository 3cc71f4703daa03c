// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The part of the agent desk that waits for missing agents.
#include "actors/master/agents/agent_desk.hpp"

#include <algorithm>

namespace agora {

void agent_desk::begin() {
  const auto& settings = context_.settings;
  auto timeout
    = std::min(settings.agent_timeout, settings.agent_reattach_timeout);
  auto silence = session_silence(timeout);
  context_.agents.losses
    = {settings.agent_reattach_timeout - timeout, timeout - silence};
  context_.state.for_each_agent([&](const agent_record& agent) {
    // The time since an earlier leader lost the agent counts, but only in
    // part: there may have been no leader to return to.
    const std::chrono::nanoseconds away{
      agent.attached() ? 0
                       : to_nanoseconds(context_.wall) - agent.state_since_ns};
    if (agent.counted())
      context_.agents.awaited.set(agent.id, context_.now + timeout
                                              - std::clamp(away, {}, silence));
    return true;
  });
  context_.agents.count_losses(context_.now);
}

void agent_desk::give_up_overdue() {
  const auto& settings = context_.settings;
  if (context_.now - rate_second_ >= std::chrono::seconds{1}) {
    rate_second_ = context_.now;
    marked_in_second_ = 0;
  }
  auto left = settings.unreachable_per_second - marked_in_second_;
  auto cutoff = context_.agents.losses.cutoff(context_.now);
  for (const auto& agent : context_.agents.awaited.take_due(cutoff, left)) {
    ++marked_in_second_;
    const auto* record = context_.state.find_agent(agent);
    // One that is coming back is not given up: its attachment takes it out of
    // the queue, or, rejected, puts it back.
    if (record == nullptr || !record->counted()
        || attaching_.contains(record->uid))
      continue;
    // One that waits in line may still leave it, so it needs a new deadline.
    if (line_.has(record->uid)) {
      context_.agents.awaited.set(agent, context_.now + settings.agent_timeout);
      continue;
    }
    if (record->attached()) {
      // It was attached to an earlier leader, and never came to this one.
      cluster::Entry lost;
      auto& note = *lost.mutable_agent_detached();
      note.mutable_agent_id()->set_value(agent.text());
      note.set_incarnation(record->incarnation);
      note.set_reason("not seen since the master started");
      context_.out.propose(std::move(lost));
    }
    cluster::Entry entry;
    entry.mutable_agent_unreachable()->mutable_agent_id()->set_value(
      agent.text());
    context_.out.propose(std::move(entry));
  }
}

} // namespace agora
