// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/node_dialer.hpp"
#include "runtime/messaging/peer_connection.hpp"
#include "runtime/messaging/shutdown_guard.hpp"
#include "runtime/security/tls_acceptor.hpp"
#include "runtime/workers/event_source.hpp"

#include <caf/actor_system.hpp>
#include <sys/epoll.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

namespace agora {

/// All connections of a node. It has no thread of its own: those that run the
/// actors look after it when they have nothing else to do, see event_source.
class node_network final : public caf::actor_system::module,
                           private event_source,
                           private connection_keeper {
public:
  /// For CAF's configuration; the workers must be those of worker_scheduler.
  static caf::actor_system::module* make(caf::actor_system& system);

  /// That of `system`, whose configuration names `make`.
  static node_network& of(caf::actor_system& system);

  /// It closes when the network of `system` stops, if there is one.
  static std::shared_ptr<shutdown_guard> guard_of(caf::actor_system& system);

  explicit node_network(caf::actor_system& system);

  /// Takes over a connection to a node that has greeted.
  /// @returns the gateway there. The connection ends with the last handle that
  ///          leads over it.
  gateway_actor adopt(dialed_connection dialed);

  /// Accepts connections, whose peers may ask `gateway` for sessions.
  /// @param access Null for a port without security.
  /// @returns errc::limit_reached, of the kernel's.
  status serve(owned_socket listening, uint16_t port, gateway_actor gateway,
               const guard_ptr& access = nullptr);

  /// Before `serve`. On a secure port, only nodes with a certificate get there.
  void serve_streams(stream_handler handler) {
    on_stream_ = std::move(handler);
  }

  /// Accepts no more on `port`.
  void close(uint16_t port);

  // -- for CAF ----------------------------------------------------------------

  void start() override;
  void stop() override;
  void init(caf::actor_system_config& config) override;
  id_t id() const override;
  void* subtype_ptr() override;

private:
  struct entrance {
    owned_socket socket;
    uint16_t port = 0;
    gateway_actor gateway;
    /// Null without security.
    std::unique_ptr<tls_acceptor> handshakes;
  };

  void flush() override;
  bool wait(std::chrono::milliseconds at_most) override;
  void take_in() override;
  void interrupt() override;

  void flush_soon(std::shared_ptr<peer_connection> whose) override;
  void await_room(const peer_connection& whose, bool awaits) override;
  void take_stream(raw_stream& stream, const std::string& request) override;

  void handle(const epoll_event& event);
  void accept_all(const entrance& at);
  void pause_accepting();
  void watch_entrances(uint32_t events);
  std::shared_ptr<peer_connection>
  add(owned_socket socket, gateway_actor served, connection_security security);
  void add_served(owned_socket socket, const gateway_actor& served,
                  connection_security security);
  void end(const std::shared_ptr<peer_connection>& whose);
  void end_abandoned();
  void end_if_revoked(const std::shared_ptr<peer_connection>& dialed,
                      const std::string& master);
  void cut(peer_connection& whose);

  caf::actor_system& system_;
  const owned_socket poll_;
  const owned_socket interrupt_;
  const std::shared_ptr<shutdown_guard> shutdown_
    = std::make_shared<shutdown_guard>();
  stream_handler on_stream_;

  std::mutex mutex_;
  uint64_t last_number_ = 0;
  std::chrono::steady_clock::time_point swept_;
  std::unordered_map<uint64_t, std::shared_ptr<peer_connection>> connections_;
  std::unordered_map<uint64_t, std::shared_ptr<const entrance>> entrances_;
  /// Set on a secure master, which knows the revoked certificates.
  std::weak_ptr<access_guard> master_guard_;

  /// That have something to send.
  std::mutex gathered_mutex_;
  std::vector<std::shared_ptr<peer_connection>> gathered_;
  std::atomic<bool> has_gathered_ = false;

  // Only for the thread that waits.
  static constexpr size_t events_at_once = 64;
  std::array<epoll_event, events_at_once> events_{};
  size_t found_ = 0;
  std::string scratch_;
  /// Fires when the entrances have paused for lack of descriptors.
  owned_socket pause_timer_;
};

} // namespace agora
