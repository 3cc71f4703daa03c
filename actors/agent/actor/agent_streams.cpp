// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/agent_streams.hpp"

#include "actors/agent/machine/attachment.hpp"
#include "actors/agent/tasks/task_statuses.hpp"

#include <utility>

namespace agora {

namespace {

void send_due(agent_ptr self, status_stream& stream) {
  auto& state = self->state;
  for (auto& update : stream.take_due(self->clock().now())) {
    if (state.disowned) {
      // No framework waits for the updates of a disowned agent.
      state.machine->acknowledge(update.task, update.uuid);
    } else if (state.attached) {
      name_launch(state.books(), update);
      state.outbox.add_status(update.task, std::move(update.entry));
    }
  }
  if (auto next = stream.next_deadline(); next && state.timer.arm(next))
    self->scheduled_send(self, *next, caf::tick_atom::value);
}

void add_change(agent_ptr self, stream_change change,
                statuses_stored& written) {
  auto& batch = self->state.pending.batch;
  if (batch.bytes() > self->state.books().options.limits.batch_bytes)
    store_pending(self);
  const auto& keys = self->state.books().keys;
  for (auto& [number, bytes] : change.put) {
    batch.put(keys.status(written.framework, number), std::move(bytes));
    written.numbers.push_back(number);
  }
  for (auto number : change.erase)
    batch.erase(keys.status(written.framework, number));
  for (auto& task : change.settled) {
    const task_key key{written.framework, task};
    batch.erase(keys.task(key));
    batch.erase(keys.task_change(key));
    written.settled.push_back(std::move(task));
  }
}

void flush_stream(agent_ptr self, status_stream& stream,
                  agent_state::stream_inputs& inputs) {
  auto& state = self->state;
  auto now = self->clock().now();
  statuses_stored written{stream.framework()};
  std::vector<durable_status> known;
  auto has_written = false;
  auto take = [&](stream_change change) {
    if (change.known)
      known.push_back(*change.known);
    has_written |= !change.empty();
    add_change(self, std::move(change), written);
  };
  for (auto& update : inputs.statuses)
    take(stream.record(std::move(update), now));
  for (const auto& done : inputs.acknowledgements)
    take(stream.acknowledge(done, now));
  take(stream.take_delayed(now));
  if (has_written)
    state.pending.stored.emplace_back(std::move(written));
  else
    send_due(self, stream);
  if (!known.empty())
    state.machine->stream_reported({stream.framework(), known, {}},
                                   now_of(self));
  if (!known.empty() || state.disowned)
    perform(self);
}

} // namespace

status_stream& stream_of(agent_ptr self, const framework_id& framework) {
  auto& state = self->state;
  const auto& options = state.books().options;
  const status_stream_settings settings{
    options.timeouts.status_retry_first, options.timeouts.status_retry_last,
    options.limits.pending_statuses_per_task, options.timeouts.starting_delay};
  auto [at, is_new] = state.streams.try_emplace(framework, framework, settings);
  if (is_new && (state.attached || state.disowned))
    at->second.attach(orphans_of(state.books())[framework],
                      self->clock().now());
  return at->second;
}

void flush_streams(agent_ptr self) {
  for (auto& [framework, inputs] : std::exchange(self->state.for_streams, {}))
    if (!inputs.statuses.empty() || self->state.streams.contains(framework))
      flush_stream(self, stream_of(self, framework), inputs);
}

void streams_stored(agent_ptr self, statuses_stored written) {
  auto& state = self->state;
  auto found = state.streams.find(written.framework);
  if (found == state.streams.end())
    return;
  auto now = now_of(self);
  auto durable = found->second.persisted(written.numbers, now.steady);
  send_due(self, found->second);
  for (const auto& id : written.settled)
    if (const auto* task = state.books().tasks.find({written.framework, id});
        task != nullptr && !task->sandbox.empty())
      state.ended.add(task->key, task->sandbox);
  state.machine->stream_reported(
    {written.framework, std::move(durable), std::move(written.settled)}, now);
  perform(self);
}

void wake_streams(agent_ptr self) {
  for (const auto& entry : self->state.streams)
    self->state.for_streams.try_emplace(entry.first);
  need_flush(self);
}

void attach_streams(agent_ptr self) {
  auto& state = self->state;
  auto held = orphans_of(state.books());
  for (auto& [framework, stream] : state.streams)
    if (state.attached || state.disowned)
      stream.attach(held[framework], self->clock().now());
    else
      stream.detach();
  wake_streams(self);
}

void resend_statuses(agent_ptr self, const framework_id& framework) {
  auto& state = self->state;
  if (auto found = state.streams.find(framework); found != state.streams.end())
    found->second.attach(orphans_of(state.books())[framework],
                         self->clock().now());
  wake_streams(self);
}

} // namespace agora
