// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_clients.hpp"

#include "actors/session/connector_actor.hpp"
#include "runtime/messaging/session_frame.hpp"
#include "runtime/node/node_config.hpp"
#include "tests/agora-load/log/log_client_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

namespace agora::load {

struct log_clients::actors {
  actors()
    : config(1),
      system(config),
      link(system.spawn(tcp_link, tcp_link_options{})) {
    // nop
  }

  ~actors() {
    constexpr auto reason = caf::exit_reason::user_shutdown;
    for (auto& client : clients)
      caf::anon_send_exit(client, reason);
    caf::anon_send_exit(link, reason);
  }

  std::shared_ptr<log_totals> totals = std::make_shared<log_totals>();
  /// One thread, as a program that does nothing else would have.
  node_config config;
  caf::actor_system system;
  link_actor link;
  std::vector<log_client_actor> clients;
};

log_clients::log_clients(const std::vector<node_address>& members,
                         uint32_t connections, const client_settings& settings)
  : actors_(std::make_unique<actors>()) {
  connector_options options;
  options.addresses = members;
  options.session.kind = session::SCHEDULER;
  options.backoff = backoff_of_few;
  options.introduction.set_protocol_version(session_protocol_version);
  options.introduction.set_kind(session::SCHEDULER);
  options.introduction.set_software("agora-load");
  auto& system = actors_->system;
  for (uint32_t i = 0; i < connections; ++i) {
    auto client = system.spawn(log_client, settings, i + 1, actors_->totals);
    spawn_connectors<session::MasterToScheduler>(system, client, options,
                                                 actors_->link);
    actors_->clients.push_back(std::move(client));
  }
}

log_clients::~log_clients() = default;

void log_clients::keep_outstanding(uint32_t outstanding) {
  auto count = static_cast<uint32_t>(actors_->clients.size());
  for (uint32_t i = 0; i < count; ++i) {
    client_pace pace;
    pace.outstanding = outstanding / count + (i < outstanding % count ? 1 : 0);
    caf::anon_send(actors_->clients[i], pace);
  }
}

void log_clients::ask_every(std::chrono::milliseconds interval) {
  keep_outstanding(0);
  client_pace pace;
  pace.interval = interval;
  caf::anon_send(actors_->clients.front(), pace);
}

log_totals& log_clients::totals() {
  return *actors_->totals;
}

} // namespace agora::load
