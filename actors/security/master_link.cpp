// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/master_link.hpp"

#include "runtime/base/logfmt.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>

#include <csignal>
#include <future>
#include <thread>

namespace agora {

struct master_question {
  session::ToolRequest request;
  master_link::callback done;
};

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::master_question)

namespace agora {

namespace {

/// Signals are blocked while a node starts.
bool is_told_to_end() {
  sigset_t pending;
  ::sigpending(&pending);
  return ::sigismember(&pending, SIGTERM) == 1
         || ::sigismember(&pending, SIGINT) == 1;
}

/// An open session pings each second, which 50,000 idle agents must not do.
constexpr tool_session_limits link_limits{.patience = std::chrono::seconds{5},
                                          .idle_timeout
                                          = std::chrono::seconds{10}};

/// A node's requests are safe to repeat, so one whose master is lost goes to
/// the next.
void relay_question(caf::event_based_actor* self,
                    const tool_session_actor& leader,
                    const master_question& asked, bool may_repeat) {
  self->request(leader, std::chrono::seconds{12}, asked.request)
    .then(
      [done = asked.done](session::ToolResponse& response) {
        done(std::move(response));
      },
      [=](caf::error& reason) {
        if (may_repeat && code_of(reason) == errc::session_lost)
          relay_question(self, leader, asked, false);
        else
          asked.done(std::move(reason));
      });
}

struct master_link_state {
  static inline const char* name = "master link";
};

} // namespace

master_link::master_link(caf::actor_system& system,
                         std::vector<node_address> masters,
                         const credentials_ptr& credentials) {
  relay_ = system.spawn(
    [masters = std::move(masters), credentials](
      caf::stateful_actor<master_link_state>* self) -> caf::behavior {
      auto link = spawn_tcp_link(self->system(), self->address(),
                                 {.credentials = credentials});
      auto leader = spawn_tool_session(
        self->system(), caf::actor_cast<caf::strong_actor_ptr>(self), masters,
        link, link_limits);
      return {
        [self, leader](const master_question& asked) {
          relay_question(self, leader, asked, true);
        },
        [self, leader](session::ToolRequest& request) {
          auto promise = self->make_response_promise();
          auto deliver
            = [promise](result<session::ToolResponse> answer) mutable {
                if (answer)
                  promise.deliver(std::move(*answer));
                else
                  promise.deliver(std::move(answer.error()));
              };
          relay_question(self, leader, {std::move(request), deliver}, true);
          return promise;
        }};
    });
}

master_link::~master_link() {
  caf::anon_send_exit(relay_, caf::exit_reason::user_shutdown);
}

void master_link::ask(session::ToolRequest request, callback done) const {
  caf::anon_send(relay_, master_question{std::move(request), std::move(done)});
}

result<session::ToolResponse>
master_link::await(const session::ToolRequest& request) const {
  using namespace std::chrono_literals;
  auto deadline = std::chrono::steady_clock::now() + 10min;
  for (auto pause = 50ms;; pause = std::min(2 * pause, 1000ms)) {
    auto promise
      = std::make_shared<std::promise<result<session::ToolResponse>>>();
    ask(request, [promise](result<session::ToolResponse> answer) {
      promise->set_value(std::move(answer));
    });
    auto future = promise->get_future();
    do {
      if (is_told_to_end())
        return fail(errc::shutting_down,
                    "the node was stopped while it waited for a master");
    } while (future.wait_for(100ms) != std::future_status::ready);
    auto answer = future.get();
    auto refusal = answer ? error_of(*answer) : answer.error();
    if (!refusal)
      return answer;
    auto is_final = answer ? code_of(refusal) != errc::unreachable
                           : code_of(refusal) == errc::unauthenticated;
    if (is_final)
      return refusal;
    if (std::chrono::steady_clock::now() > deadline)
      return fail(errc::unreachable, text_of(refusal));
    if (pause == 800ms)
      logfmt::warn("waiting for a master reason=\"{}\"", text_of(refusal));
    std::this_thread::sleep_for(pause);
  }
}

} // namespace agora
