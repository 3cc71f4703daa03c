// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/replication/replica_start.hpp"

#include "actors/replication/replica_flow.hpp"
#include "actors/replication/replica_links.hpp"
#include "runtime/base/logfmt.hpp"

namespace agora {

namespace {

void listen_to_disk(log_replica_ptr self) {
  auto& state = self->state;
  // By address: the store must not keep its reader alive.
  auto me = caf::actor_cast<caf::actor_addr>(self);
  auto wake = [me, awake = state.awake] {
    if (awake->exchange(true))
      return;
    if (auto to = caf::actor_cast<log_replica_actor>(me))
      caf::anon_send(to, caf::flush_atom::value);
  };
  state.log->listen({std::move(wake), state.options.on_failure});
  schedule_flow(self);
}

} // namespace

status check_replica(const replica_options& options,
                     const replicated_log& log) {
  auto& members = log.machine().log().members();
  auto* self = members.find(log.machine().self());
  if (self != nullptr && self->number != options.number)
    return fail(errc::invalid_config,
                "this data directory is that of master "
                  + std::to_string(self->number) + ", not of master "
                  + std::to_string(options.number)
                  + ": give it the --id that it had, or another directory");
  auto is_alone = self != nullptr && members.members().size() == 1;
  if (log.cluster_id().empty() || is_alone)
    return {};
  return check_one_of_several(options);
}

void found_when_ready(log_replica_ptr self) {
  auto& state = self->state;
  auto members = state.to_found->members();
  if (!members)
    return;
  if (!*members)
    return fail_replica(self, std::move(members->error()));
  auto cluster_id = state.options.new_cluster_id();
  if (auto bad = state.log->found(cluster_id, **members))
    return fail_replica(self, std::move(bad));
  logfmt::info("cluster founded cluster={} masters={}", cluster_id,
               (*members)->members().size());
  state.to_found.reset();
  introduce_anew(self);
  listen_to_disk(self);
}

void found_nothing(log_replica_ptr self, const status& why) {
  logfmt::error("no cluster is founded, this master waits to be taken in "
                "reason=\"{}\"",
                text_of(why));
  self->state.to_found.reset();
  listen_to_disk(self);
}

void leave_founding_to_others(log_replica_ptr self, session_number number) {
  auto& state = self->state;
  auto* who = state.peers.find(number);
  if (!state.to_found || who == nullptr || !state.to_found->gives_way_to(*who))
    return;
  logfmt::info("master {} founds the cluster, and takes this one in",
               who->number);
  state.to_found.reset();
  listen_to_disk(self);
}

void start_replica(log_replica_ptr self) {
  auto& state = self->state;
  auto& options = state.options;
  auto is_member = !state.log->cluster_id().empty();
  if (options.bootstrap && !is_member) {
    state.to_found.emplace(state.log->machine().self(), options);
    for (auto& peer : options.peers)
      dial_member(self, to_string(peer.address));
    if (!options.peers.empty())
      logfmt::info("founding a cluster, waiting for masters {}",
                   state.to_found->awaited());
    return found_when_ready(self);
  }
  if (options.bootstrap) {
    logfmt::info("nothing to found: this master belongs to a cluster already "
                 "cluster={}",
                 state.log->cluster_id());
    auto& machine = state.log->machine();
    auto unnamed
      = unnamed_members(machine.log().members(), machine.self(), options);
    if (!unnamed.empty())
      logfmt::warn(
        "without its disk, this master could found a second cluster: "
        "take --bootstrap away, or name all masters with --peers, "
        "also {}",
        unnamed);
  } else if (!is_member && options.is_master) {
    logfmt::warn("this master belongs to no cluster, and waits to be taken "
                 "in: 'agora masters add' does that, or the start of one "
                 "master with --bootstrap founds a cluster");
  }
  listen_to_disk(self);
}

} // namespace agora
