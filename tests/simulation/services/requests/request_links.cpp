// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/requests/request_links.hpp"

#include "actors/client/tool_session_actor.hpp"
#include "actors/mesos_api/node/local_peer.hpp"
#include "actors/projects/site/list_pages.hpp"
#include "actors/testing/simulated_reply.hpp"
#include "tests/simulation/services/requests/simulated_thread.hpp"

#include <caf/event_based_actor.hpp>

namespace agora::simulation {

namespace {

using namespace std::chrono_literals;

using master_answer = result<session::ToolResponse>;

/// One question in a session of its own, as mesos::node_client asks it.
caf::behavior local_question(caf::event_based_actor* self,
                             const master_actor& master,
                             const session::ToolRequest& request,
                             const std::function<void(master_answer)>& done) {
  session::ToolRequests body;
  *body.add_requests() = request;
  body.mutable_requests(0)->set_id(1);
  caf::anon_send<mesos::peer_priority>(
    master, mesos::http_session(self->id(), session::TOOL, nullptr),
    caf::actor_cast<peer_actor>(self));
  caf::anon_send<mesos::peer_priority>(master, session_number{self->id()},
                                       std::move(body));
  auto end = [=](master_answer answer) {
    caf::anon_send<mesos::peer_priority>(master,
                                         session_down{self->id(), {}, {}});
    done(std::move(answer));
    self->quit();
  };
  return {[=](const session_body& received) {
            session::ToolResponses parsed;
            parsed.ParseFromString(received.bytes);
            for (const auto& response : parsed.responses())
              end(response.has_error()
                    ? master_answer{agora::error_of(response)}
                    : master_answer{response});
          },
          [=](const session_close& note) {
            end(fail(errc::session_lost, text_of(note.reason)));
          }};
}

/// The calls of one request, or of a client.
struct blocking_link {
  request_links& links;
  /// Null for a client.
  const simulated_master* master = nullptr;
  status deposed = {};
  /// When the scheduler has last answered.
  world::time_point used_at = links.sim.now();

  void pass(bool is_change) const {
    if (master != nullptr)
      links.pass(is_change);
  }

  [[nodiscard]] master_answer
  ask_once(const session::ToolRequest& request) const {
    auto is_change = request.has_set_secret() || request.has_change_resources();
    pass(is_change);
    auto answer = simulated_thread::call<master_answer>(
      20s,
      [] {
        return false;
      },
      [&](const std::function<void(master_answer)>& done) {
        links.sim.as(master->process, [&] {
          links.sim.system().spawn([node = master->node.value().master, request,
                                    done](caf::event_based_actor* self) {
            return local_question(self, node, request, done);
          });
        });
      });
    pass(is_change);
    return answer ? std::move(*answer)
                  : fail(errc::timeout, "this node did not answer in time");
  }

  master_answer ask(session::ToolRequest request) {
    if (deposed)
      return deposed;
    auto answer = ask_all_pages(
      std::move(request), std::bind_front(&blocking_link::ask_once, this));
    if (auto code = answer ? errc::none : code_of(answer.error());
        code == errc::not_leader || code == errc::session_lost)
      deposed = answer.error();
    return answer;
  }

  [[nodiscard]] result<scheduler_answer>
  send_once(const http_request& request) const {
    auto is_change = request.method != "GET"
                     && request.target.find("dryRun=true") == std::string::npos;
    // Polls would get most of the faults.
    auto counts = !request.target.starts_with("/agora/runs/")
                  && !request.target.starts_with("/agora/deployments/");
    if (counts)
      pass(is_change);
    const auto* active = links.service.active();
    auto is_gone = [&] {
      return active == nullptr || !links.sim.lives(active->process);
    };
    auto got = simulated_thread::call<http_response>(
      request_patience, is_gone,
      [&](const std::function<void(http_response)>& done) {
        if (!is_gone())
          caf::anon_send(
            active->actor,
            kit::api_request{request, std::make_shared<simulated_reply>(done)});
      });
    if (got && is_change)
      links.sim.say(request.method + " " + request.target + ": "
                    + std::to_string(got->status) + " "
                    + got->body.substr(0, 300));
    if (counts)
      pass(is_change);
    if (!got || is_gone() || got->status == 503
        || (master != nullptr && std::exchange(links.loses_answer, false)))
      return fail(errc::unreachable, "its scheduler does not answer");
    if (got->status / 100 != 2)
      return refusal_in(*got);
    return answer_in(*got, SIZE_MAX);
  }

  result<scheduler_answer> send(const scheduler_request& asked) {
    // Only the program around a scheduler answers that.
    if (asked.path == "/agora/obstacles")
      return scheduler_answer{};
    http_request request{asked.method,
                         asked.path,
                         {{"Content-Type", "application/json"}},
                         asked.body.is_null() ? "" : to_json(asked.body),
                         {}};
    if (asked.needs_key)
      request.headers.emplace_back("Idempotency-Key",
                                   std::to_string(links.random.next()));
    for (auto deadline = links.sim.now() + request_patience; !deposed;) {
      // The real link asks its master where the scheduler is now.
      if (master != nullptr && links.sim.now() > used_at + 1s)
        if (auto all = planning::list_frameworks(
              std::bind_front(&blocking_link::ask, this));
            !all)
          return all.error();
      auto answer = send_once(request);
      used_at = links.sim.now();
      if (answer || code_of(answer.error()) != errc::unreachable
          || links.sim.now() >= deadline)
        return answer;
      simulated_thread::sleep(500ms);
      used_at = {};
    }
    return deposed;
  }
};

} // namespace

void request_links::pass(bool is_change) {
  if (on_call)
    on_call(is_change);
  simulated_thread::sleep(random.between(100us, 2ms));
}

site_access request_links::access_at(const simulated_master& master) {
  auto link = std::make_shared<blocking_link>(blocking_link{*this, &master});
  return {.ask = std::bind_front(&blocking_link::ask, link),
          .scheduler_of =
            [link](const std::string&) {
              return scheduler_api{std::bind_front(&blocking_link::send, link)};
            },
          .sleep = &simulated_thread::sleep};
}

scheduler_api request_links::client_api() {
  return {std::bind_front(&blocking_link::send, std::make_shared<blocking_link>(
                                                  blocking_link{*this}))};
}

} // namespace agora::simulation
