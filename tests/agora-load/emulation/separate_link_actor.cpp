// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/emulation/separate_link_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_response_promise.hpp>

#include <deque>

namespace agora::load {

namespace {

constexpr size_t dials_limit = 16;
constexpr std::chrono::milliseconds refusal_period{50};

struct separate_link_state {
  static inline const char* name = "separate-link";

  using address = std::pair<std::string, uint16_t>;

  link_actor tcp;
  size_t dials = 0;
  /// At most one for each agent and master.
  std::deque<std::pair<address, caf::typed_response_promise<gateway_actor>>>
    waiting;
  /// The last failure of each address, and until when it is repeated.
  std::map<address, std::pair<caf::error, caf::actor_clock::time_point>>
    refusals;
};

using self_ptr = link_actor::stateful_pointer<separate_link_state>;

// NOLINTNEXTLINE(misc-no-recursion): each call comes from a response handler.
void dial_next(self_ptr self) {
  auto& state = self->state;
  while (!state.waiting.empty() && state.dials < dials_limit) {
    auto to = std::move(state.waiting.front().first);
    auto answer = std::move(state.waiting.front().second);
    state.waiting.pop_front();
    if (auto [reason, until] = state.refusals[to];
        self->clock().now() < until) {
      answer.deliver(reason);
      continue;
    }
    ++state.dials;
    self->request(state.tcp, caf::infinite, to.first, to.second)
      .then(
        [self, answer](const gateway_actor& gateway) mutable {
          answer.deliver(gateway);
          --self->state.dials;
          dial_next(self);
        },
        [self, to, answer](const caf::error& reason) mutable {
          self->state.refusals[to]
            = {reason, self->clock().now() + refusal_period};
          answer.deliver(reason);
          --self->state.dials;
          dial_next(self);
        });
  }
}

link_actor::behavior_type separate_link(self_ptr self) {
  self->state.tcp = self->system().spawn(tcp_link, tcp_link_options{});
  return {
    [self](const std::string& host, uint16_t port) {
      auto answer = self->make_response_promise<gateway_actor>();
      self->state.waiting.emplace_back(std::pair{host, port}, answer);
      dial_next(self);
      return answer;
    },
  };
}

} // namespace

link_actor spawn_separate_link(caf::actor_system& system) {
  return system.spawn(separate_link);
}

} // namespace agora::load
