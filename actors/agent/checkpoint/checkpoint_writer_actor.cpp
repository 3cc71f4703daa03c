// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/checkpoint/checkpoint_writer_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <utility>

namespace agora {

namespace {

/// A busy journal folds at its size limit, and any other after such a pause.
constexpr std::chrono::seconds fold_pause{1};

void submit_checkpoints(checkpoint_writer_state& state, write_batch batch) {
  if (!state.journal)
    return;
  if (auto err = state.disk->submit(std::move(batch), state.next_ticket++))
    state.journal = std::move(err);
}

void fold_checkpoints(checkpoint_writer_state& state) {
  if (state.journal && !state.journal->is_folded())
    submit_checkpoints(state, state.journal->fold());
}

} // namespace

checkpoint_writer_actor::behavior_type checkpoint_writer(
  checkpoint_writer_actor::stateful_pointer<checkpoint_writer_state> self,
  store* disk, const std::string& key_prefix,
  std::function<void(const status&)> on_failed) {
  self->state.disk = disk;
  self->state.journal
    = checkpoint_journal::open(*disk, checkpoint_keys{key_prefix});
  // By address: the store must not keep its writer alive.
  auto weak = caf::actor_cast<caf::actor_addr>(self);
  disk->listen({
    [weak](store::ticket ticket) {
      if (auto to = caf::actor_cast<checkpoint_writer_actor>(weak))
        caf::anon_send(to, uint64_t{ticket});
    },
    std::move(on_failed),
  });
  auto await_pause = [self] {
    self->state.ticket_before_pause = self->state.next_ticket;
    self->delayed_send(self, fold_pause, caf::tick_atom::value);
  };
  return {
    [self, await_pause](write_batch& batch) -> caf::result<caf::ok_atom> {
      auto& state = self->state;
      if (auto err = check_batch(batch, state.disk->limits()))
        return err;
      if (state.journal)
        for (auto& part : state.journal->append(std::move(batch)))
          submit_checkpoints(state, std::move(part));
      if (!state.journal)
        return state.journal.error();
      if (state.ticket_before_pause == 0)
        await_pause();
      auto promise = self->make_response_promise<caf::ok_atom>();
      state.unwritten.push_back({state.next_ticket - 1, promise});
      return promise;
    },
    [self, await_pause](caf::tick_atom) {
      if (std::exchange(self->state.ticket_before_pause, 0)
          != self->state.next_ticket)
        return await_pause();
      fold_checkpoints(self->state);
    },
    [self](uint64_t ticket) {
      auto& waiting = self->state.unwritten;
      while (!waiting.empty() && waiting.front().ticket <= ticket) {
        waiting.front().promise.deliver(caf::ok_atom::value);
        waiting.pop_front();
      }
    },
  };
}

} // namespace agora
