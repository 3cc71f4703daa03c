// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/leader_announcer.hpp"

#include "actors/mesos_api/node/node_request.hpp"
#include "runtime/base/logfmt.hpp"

namespace agora::mesos {

namespace {

constexpr std::chrono::milliseconds announcer_interval{200};

using announcer_actor = caf::typed_actor<
  // INTERNAL: time to ask who leads.
  caf::reacts_to<caf::tick_atom>>;

struct announcer_state {
  static inline const char* name = "leader announcer";

  /// Its owner withdraws the node, whether or not this actor has ended.
  std::weak_ptr<leader_publisher> publisher;
  master_actor master;
  v1::MasterInfo info;
  std::optional<leader_record> record;
  publication_state logged;
};

using announcer_self = announcer_actor::stateful_pointer<announcer_state>;

void announce(announcer_self self) {
  auto& state = self->state;
  self->delayed_send(self, announcer_interval, caf::tick_atom::value);
  auto publisher = state.publisher.lock();
  if (!publisher)
    return;
  publisher->publish(state.record);
  auto now = publisher->state();
  if (std::exchange(state.logged, now) == now)
    return;
  if (now.is_published)
    logfmt::info("leader published in zookeeper");
  else if (!now.problem.empty())
    logfmt::warn("leader not published in zookeeper; trying again reason={}",
                 now.problem);
}

/// Only a leader that has a majority answers this.
void confirm_leadership(announcer_self self) {
  session::ToolRequest request;
  request.mutable_get_status();
  ask_node(self, self->state.master, nullptr, std::move(request),
           [self](const result<session::ToolResponse>& response) {
             if (response && !response->status().cluster_id().empty()) {
               const auto& led = response->status().epoch();
               self->state.record = make_leader_record(
                 response->status().cluster_id(),
                 {led.generation(), led.term()}, self->state.info);
             }
             announce(self);
           });
}

void follow_leadership(announcer_self self) {
  session::ToolRequest request;
  request.mutable_get_masters();
  ask_node(self, self->state.master, nullptr, std::move(request),
           [self](const result<session::ToolResponse>& response) {
             // A busy master may still lead. If not, its successor removes its
             // node.
             if (!response)
               return announce(self);
             const auto& masters = response->masters();
             auto& record = self->state.record;
             if (masters.leader() == 0
                 || masters.leader() != masters.answered_by())
               record.reset();
             else if (!record || record->led.term != masters.term())
               return confirm_leadership(self);
             announce(self);
           });
}

announcer_actor::behavior_type announcer(announcer_self self,
                                         announcer_state initial) {
  self->state = std::move(initial);
  announce(self);
  return {[self](caf::tick_atom) {
    follow_leadership(self);
  }};
}

} // namespace

leader_announcer::leader_announcer(const master_handles& node,
                                   std::shared_ptr<leader_publisher> publisher,
                                   v1::MasterInfo info)
  : publisher_(std::move(publisher)),
    actor_(own_actor(node.system->spawn(
      announcer,
      announcer_state{publisher_, node.master, std::move(info), {}, {}}))) {
  // nop
}

} // namespace agora::mesos
