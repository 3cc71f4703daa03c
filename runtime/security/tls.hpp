// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/transport.hpp"

#include "agora/session/principal.pb.h"

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>

struct ssl_st;

namespace agora {

namespace resumption {
class ticket_cache;
} // namespace resumption

/// When a master sends a node a session ticket, along with other data.
struct ticket_schedule {
  /// After the handshake. A ticket costs half as much again, which must not
  /// slow a wave of agents that connect.
  std::chrono::seconds first{30};
  /// After the last one, since a ticket expires in a week.
  std::chrono::seconds again = std::chrono::days{1};
};

/// PEM text.
struct tls_material {
  /// The CAs that peers must chain to.
  std::string ca;
  /// With its intermediates; empty for a client without one.
  std::string certificate = {};
  std::string key = {};

  friend bool operator==(const tls_material&, const tls_material&) = default;
};

/// One TLS 1.3 connection.
class tls_transport : public transport {
public:
  /// Goes on with the handshake.
  /// @param wire What has arrived; loses what belongs to the handshake.
  /// @param reply Gets what is to be sent, also after a failure.
  /// @returns whether it is complete, or errc::unauthenticated with the reason.
  virtual result<bool> handshake(std::string_view& wire, std::string& reply)
    = 0;

  /// The master or agent that the peer's certificate names; anonymous if it has
  /// shown none.
  /// @returns errc::unauthenticated with the reason, if it is not valid.
  virtual result<session::Principal> peer() const = 0;

  /// Whether the handshake has used a session ticket.
  virtual bool is_resumed() const {
    return false;
  }

  /// OpenSSL's connection, for this folder only.
  virtual ssl_st* handle() = 0;
};

/// The certificates of a process. Thread-safe. They can be replaced at any
/// time; open connections stay as they are.
class tls_context {
public:
  /// @param pin If set, a client trusts the CA with this SHA-256 only, and
  /// takes
  ///        it from the server's chain.
  explicit tls_context(std::string pin = {}, ticket_schedule tickets = {});

  /// @returns errc::invalid_config, and keeps what it had.
  status update(tls_material material);

  tls_material material() const;

  /// SHA-256 of the CA that its own certificate chains to.
  std::string root_fingerprint() const;

  /// Whether one of its CAs has this SHA-256.
  bool trusts(const std::string& fingerprint) const;

  /// Asks its owner to compare it with the leader's CAs soon.
  void request_review() const {
    wants_review_ = true;
  }

  /// Whether that was asked since the last call.
  bool take_review_request() {
    return wants_review_.exchange(false);
  }

  /// @pre update has succeeded, for these two.
  /// @param server If set, an earlier session with this address is resumed.
  std::unique_ptr<tls_transport> make_client(const std::string& server
                                             = {}) const;
  std::unique_ptr<tls_transport> make_server(bool asks_for_certificate) const;

private:
  struct loaded;

  std::shared_ptr<const loaded> current() const;

  const std::string pin_;
  const ticket_schedule schedule_;
  const std::shared_ptr<resumption::ticket_cache> tickets_;
  mutable std::atomic<bool> wants_review_ = false;
  mutable std::mutex mutex_;
  std::shared_ptr<const loaded> loaded_;
};

} // namespace agora
