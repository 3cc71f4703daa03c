// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/client/cluster_client.hpp"

#include "actors/client/tool_session_actor.hpp"
#include "actors/master/operator/operator_table.hpp"
#include "actors/sandbox_reader/sandbox_reader_actor.hpp"
#include "runtime/node/node_config.hpp"
#include "actors/projects/site/list_pages.hpp"

#include <caf/actor_system.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace agora {

namespace {

// A command of the tool has little to do at once.
constexpr uint32_t worker_threads = 2;

// A file that is followed may be read for as long as its task runs.
constexpr std::chrono::seconds longest_read{365 * 24 * 3600};

/// Nothing was asked.
status not_reached(const std::string& why) {
  return fail(errc::unreachable,
              "cannot reach the master: " + why
                + "; is agorad running? Say where with --master HOST:PORT or "
                  "AGORA_MASTER");
}

std::string names_of(const std::vector<node_address>& masters) {
  std::string names;
  for (auto& master : masters)
    names += (names.empty() ? "" : " or ") + to_string(master);
  return names;
}

/// It was asked, and nobody knows what came of it.
status not_answered(tool_request_class kind, const std::string& why) {
  if (kind == tool_request_class::read || kind == tool_request_class::members)
    return fail(errc::unreachable, why);
  return fail(errc::timeout, "whether it was done is not known: " + why
                               + "; look before you ask again");
}

/// A master has answered that it does not do it.
status refused(tool_request_class kind, const status& why) {
  switch (code_of(why)) {
    case errc::unreachable: // Not for the tool: somebody else, for the master.
      return fail(errc::conflict, text_of(why));
    case errc::timeout:
      // These wait for nothing but the proof that it leads.
      return kind == tool_request_class::read
                 || kind == tool_request_class::order
               ? fail(errc::unreachable, text_of(why))
               : why;
    default:
      return why;
  }
}

/// What a question came to, as people are told.
result<session::ToolResponse> told(result<session::ToolResponse> answer,
                                   tool_request_class kind,
                                   const std::vector<node_address>& masters) {
  if (answer) {
    if (auto why = error_of(*answer))
      return refused(kind, why);
    return answer;
  }
  auto text = text_of(answer.error());
  switch (code_of(answer.error())) {
    case errc::unreachable:
    case errc::timeout:
    case errc::version_mismatch:
      return not_reached(text);
    case errc::not_leader:
      return fail(errc::unreachable, text);
    case errc::session_lost:
      return not_answered(kind,
                          "the session with the master was lost: " + text);
    case errc::none:
      // CAF's own: the request has run out of time.
      return not_answered(kind,
                          "no answer from " + names_of(masters) + " in time");
    default:
      return answer;
  }
}

/// Leaves time to hear why it has failed.
tool_session_limits limits_within(std::chrono::milliseconds timeout) {
  tool_session_limits limits;
  limits.patience = timeout - timeout / 10;
  return limits;
}

} // namespace

struct cluster_client::actors {
  actors(std::vector<node_address> where, std::chrono::milliseconds within)
    : masters(std::move(where)),
      timeout(within),
      config(worker_threads),
      system(config),
      self(system),
      link(system.spawn(tcp_link, tcp_link_options{})),
      session(spawn_tool_session(system, nullptr, masters, link,
                                 limits_within(within))) {
    // nop
  }

  ~actors() {
    caf::anon_send_exit(session, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(link, caf::exit_reason::user_shutdown);
  }

  std::vector<node_address> masters;
  std::chrono::milliseconds timeout;
  node_config config;
  caf::actor_system system;
  caf::scoped_actor self;
  link_actor link;
  tool_session_actor session;
};

cluster_client::cluster_client(std::vector<node_address> masters,
                               std::chrono::milliseconds timeout,
                               old_view_note on_old_view)
  : actors_(std::make_unique<actors>(std::move(masters), timeout)),
    on_old_view_(std::move(on_old_view)) {
  // nop
}

cluster_client::~cluster_client() = default;

result<session::ToolResponse>
cluster_client::ask(session::ToolRequest request) {
  auto ask_one = [this](const auto& page) {
    return exchange(page);
  };
  auto is_read = class_of(request) == tool_request_class::read;
  if (is_read && is_old_)
    request.set_may_be_old(true);
  auto answer = ask_all_pages(request, ask_one);
  if (answer && on_answer != nullptr)
    on_answer(*this, actors_->masters, request);
  if (answer || !is_read || is_old_ || !on_old_view_
      || code_of(answer.error()) != errc::unreachable || !turn_to_old_view())
    return answer;
  request.set_may_be_old(true);
  auto old = ask_all_pages(std::move(request), ask_one);
  if (!old)
    return answer; // It says why nobody knows better.
  on_old_view_(answered_by(), old->own_view());
  return old;
}

bool cluster_client::turn_to_old_view() {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto masters = actors_->masters;
  auto timeout = actors_->timeout;
  auto answers
    = ask_each(masters, request, std::min(timeout, answer_from_memory));
  auto applied = [](const result<session::ToolResponse>& answer) {
    return answer ? answer->masters().applied_index() : 0;
  };
  auto furthest = std::max_element(answers.begin(), answers.end(),
                                   [&](auto& left, auto& right) {
                                     return applied(left) < applied(right);
                                   });
  if (applied(*furthest) == 0)
    return false;
  auto& master = masters[static_cast<size_t>(furthest - answers.begin())];
  actors_ = std::make_unique<actors>(std::vector{master}, timeout);
  is_old_ = true;
  return true;
}

result<session::ToolResponse>
cluster_client::exchange(session::ToolRequest request) {
  auto kind = class_of(request);
  result<session::ToolResponse> answer{session::ToolResponse{}};
  auto ask_once = [&] {
    actors_->self->request(actors_->session, actors_->timeout, request)
      .receive(
        [&](session::ToolResponse& response) {
          answer = std::move(response);
        },
        [&](caf::error& reason) {
          answer = std::move(reason);
        });
  };
  ask_once();
  // A read is safe to repeat, and another master may lead by now.
  if (!answer && code_of(answer.error()) == errc::session_lost
      && kind == tool_request_class::read && actors_->masters.size() > 1)
    ask_once();
  return told(std::move(answer), kind, actors_->masters);
}

std::vector<result<session::ToolResponse>>
cluster_client::ask_each(const std::vector<node_address>& nodes,
                         const session::ToolRequest& request,
                         std::chrono::milliseconds timeout) {
  node_config config{worker_threads};
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  auto link = system.spawn(tcp_link, tcp_link_options{});
  std::vector<tool_session_actor> sessions;
  std::vector<result<session::ToolResponse>> answers;
  auto ask_one = [&](const node_address& node) {
    sessions.push_back(spawn_tool_session(system, nullptr, {node}, link,
                                          limits_within(timeout)));
    return self->request(sessions.back(), timeout, request);
  };
  std::vector<decltype(ask_one(nodes.front()))> asked;
  for (auto& node : nodes)
    asked.push_back(ask_one(node));
  for (size_t i = 0; i < nodes.size(); ++i) {
    result<session::ToolResponse> answer{session::ToolResponse{}};
    asked[i].receive(
      [&](session::ToolResponse& response) {
        answer = std::move(response);
      },
      [&](caf::error& reason) {
        answer = std::move(reason);
      });
    answers.push_back(told(std::move(answer), class_of(request), {nodes[i]}));
  }
  for (auto& session : sessions)
    caf::anon_send_exit(session, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(link, caf::exit_reason::user_shutdown);
  return answers;
}

std::string cluster_client::answered_by() const {
  auto name = to_string(actors_->masters.front());
  actors_->self
    ->request(actors_->session, actors_->timeout, caf::get_atom::value)
    .receive(
      [&](std::string& node) {
        name = std::move(node);
      },
      [](const caf::error&) {
        // It has ended: any name will do.
      });
  return name;
}

status cluster_client::read(const v1::AgentID& agent, file_request what,
                            std::function<status(std::string_view)> sink) {
  auto& self = actors_->self;
  auto reader = spawn_sandbox_reader(
    actors_->system, caf::actor_cast<caf::strong_actor_ptr>(self),
    actors_->masters);
  status outcome;
  self
    ->request(reader, longest_read,
              read_sandbox{agent, std::move(what), std::move(sink)})
    .receive([] {},
             [&](caf::error& reason) {
               outcome = std::move(reason);
             });
  if (code_of(outcome) == errc::not_leader)
    outcome = fail(errc::unreachable, text_of(outcome));
  caf::anon_send_exit(reader, caf::exit_reason::user_shutdown);
  return outcome;
}

} // namespace agora
