// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/host_directory.hpp"

#include "tools/agorad/services/cluster_hosts.hpp"

#include <mutex>

namespace agora {

namespace {

constexpr std::chrono::seconds hosts_poll_interval{1};
constexpr std::chrono::seconds hosts_lifetime{5};
constexpr std::chrono::minutes hosts_idle_timeout{1};
/// A larger cluster's agents are listed less often, which bounds the leader's
/// work.
constexpr int agents_per_poll = 256;
/// While the log stands still, the lists are reused for this long.
constexpr std::chrono::seconds host_lists_lifetime{10};
constexpr int listed_frameworks_limit = 100'000;

using hosts_time = caf::actor_clock::time_point;

/// What the scheduler's handler and the actor share.
struct hosts_cache {
  std::mutex mutex;
  std::string body;
  hosts_time fresh_until;
  hosts_time wanted_until;
  bool is_polled = false;
};

using hosts_actor = caf::typed_actor<
  // From the first reader, and INTERNAL: time to poll.
  caf::reacts_to<caf::tick_atom>>;

struct hosts_state {
  static inline const char* name = "host directory";

  /// CAF would initialize an aggregate's first member from the actor.
  hosts_state() = default;

  bool has_log_moved(const session::MasterList& now) const {
    return now.leader() == 0 || now.leader() != now.answered_by()
           || now.term() != listed_at.term()
           || now.applied_index() != listed_at.applied_index();
  }

  masters_actor masters;
  std::shared_ptr<hosts_cache> cache;
  session::AgentList agents;
  hosts_time agents_due;
  session::FrameworkList frameworks;
  /// The masters' answer after the lists were last read.
  session::MasterList listed_at;
  hosts_time lists_expire;
  // The state of the current poll.
  hosts_time began;
  bool lists_agents = false;
};

using hosts_self = hosts_actor::stateful_pointer<hosts_state>;

/// @param body Empty after a failure.
void end_poll(hosts_self self, std::string body) {
  auto& cache = *self->state.cache;
  const std::lock_guard guard{cache.mutex};
  auto now = self->clock().now();
  cache.body = std::move(body);
  cache.fresh_until = now + hosts_lifetime;
  cache.is_polled = now <= cache.wanted_until;
  if (cache.is_polled)
    self->delayed_send(self, hosts_poll_interval, caf::tick_atom::value);
}

// NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
/// `then` gets nothing after a failure.
void ask_masters(
  hosts_self self, const session::ToolRequest& request,
  const std::function<void(const session::ToolResponse*)>& then) {
  self->request(self->state.masters, caf::infinite, request)
    .then(
      [then](const session::ToolResponse& answer) {
        then(answer.has_error() ? nullptr : &answer);
      },
      [then](const caf::error&) {
        then(nullptr);
      });
}
// NOLINTEND(*.NewDeleteLeaks)

session::ToolRequest request_for_masters() {
  session::ToolRequest request;
  request.mutable_get_masters();
  return request;
}

void publish_hosts(hosts_self self, const session::MasterList& seen) {
  end_poll(self, to_json(describe_hosts(seen, self->state.agents,
                                        self->state.frameworks)));
}

/// It comes last, because the lists take the link to the leader.
void list_masters(hosts_self self) {
  ask_masters(self, request_for_masters(), [self](const auto* answer) {
    if (answer == nullptr || answer->masters().leader() == 0)
      return end_poll(self, {});
    auto& state = self->state;
    // Only then can no change have come between the lists and this answer.
    if (state.lists_agents && !state.has_log_moved(answer->masters()))
      state.lists_expire = state.began + host_lists_lifetime;
    state.listed_at = answer->masters();
    publish_hosts(self, state.listed_at);
  });
}

void list_frameworks(hosts_self self, const std::string& after = {}) {
  if (after.empty())
    self->state.frameworks.Clear();
  session::ToolRequest request;
  request.mutable_get_frameworks()->set_without_usage(true);
  request.mutable_get_frameworks()->mutable_page()->set_after(after);
  ask_masters(self, request, [self](const auto* answer) {
    if (answer == nullptr)
      return end_poll(self, {});
    auto& all = self->state.frameworks;
    all.MergeFrom(answer->frameworks());
    const auto& next = answer->frameworks().next();
    if (!next.empty() && all.frameworks_size() < listed_frameworks_limit)
      return list_frameworks(self, next);
    // A part of the list could lack the tenant that confines a name.
    if (!next.empty())
      all.Clear();
    list_masters(self);
  });
}

void list_agents(hosts_self self,
                 const std::shared_ptr<session::AgentList>& all,
                 const std::string& after = {}) {
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  request.mutable_get_agents()->mutable_page()->set_after(after);
  ask_masters(self, request, [self, all](const auto* answer) {
    if (answer == nullptr)
      return end_poll(self, {});
    for (const auto& agent : answer->agents().agents())
      if (agent.state() != "unreachable") {
        auto& kept = *all->add_agents();
        kept.mutable_info()->set_hostname(agent.info().hostname());
        kept.set_http_port(agent.http_port());
      }
    if (const auto& next = answer->agents().next(); !next.empty())
      return list_agents(self, all, next);
    auto& state = self->state;
    state.agents_due
      = state.began
        + (hosts_poll_interval * (all->agents_size() / agents_per_poll));
    state.agents = std::move(*all);
    list_frameworks(self);
  });
}

void list_hosts(hosts_self self) {
  auto& state = self->state;
  state.lists_expire = {};
  state.lists_agents = state.began >= state.agents_due;
  if (state.lists_agents)
    list_agents(self, std::make_shared<session::AgentList>());
  else
    list_frameworks(self);
}

void poll_hosts(hosts_self self) {
  self->state.began = self->clock().now();
  if (self->state.began >= self->state.lists_expire)
    return list_hosts(self);
  ask_masters(self, request_for_masters(), [self](const auto* answer) {
    if (answer == nullptr || self->state.has_log_moved(answer->masters()))
      list_hosts(self);
    else
      publish_hosts(self, answer->masters());
  });
}

hosts_actor::behavior_type host_directory(hosts_self self,
                                          const masters_actor& masters,
                                          std::shared_ptr<hosts_cache> cache) {
  self->state.masters = masters;
  self->state.cache = std::move(cache);
  self->monitor(masters);
  self->set_down_handler([self](const caf::down_msg&) {
    self->quit();
  });
  return {[self](caf::tick_atom) {
    poll_hosts(self);
  }};
}

} // namespace

std::function<std::string()>
spawn_host_directory(caf::actor_system& system, const masters_actor& masters) {
  auto cache = std::make_shared<hosts_cache>();
  return [cache, &clock = system.clock(),
          actor = system.spawn(host_directory, masters, cache)] {
    const std::lock_guard guard{cache->mutex};
    cache->wanted_until = clock.now() + hosts_idle_timeout;
    if (!std::exchange(cache->is_polled, true))
      caf::anon_send(actor, caf::tick_atom::value);
    return clock.now() < cache->fresh_until ? cache->body : "";
  };
}

} // namespace agora
