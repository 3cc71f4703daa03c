// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/audit_queue.hpp"
#include "runtime/security/authorization.hpp"
#include "runtime/security/http_certificate.hpp"
#include "runtime/security/tls.hpp"

#include "agora/session/credentials.pb.h"

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <vector>

namespace agora {

/// What a peer has shown.
struct peer_credential {
  std::string address;
  bool is_encrypted = false;
  bool is_local = false;
  /// What its certificate names; null without one.
  principal_ptr node = {};
  std::string token = {};
};

/// Says whom a token or a certificate stands for. It may answer at once, or
/// later on any thread. It fails with errc::unauthenticated, or with another
/// code if that cannot be told now: errc::shutting_down if the node's own
/// credential is refused, so that it will hear of no revocation.
struct credential_checker {
  using callback = std::function<void(result<session::TokenInfo>)>;

  /// The second argument asks for a ticket, if it has a role.
  std::function<void(const peer_credential&, const session::CheckToken&,
                     callback)>
    check;
  /// Whether a check is cheap, because it needs no master.
  bool is_local = false;
};

struct guard_options {
  std::shared_ptr<const tls_context> tls;
  credential_checker checker;
  /// Plaintext peers may do everything, as without security.
  bool allows_plaintext = false;
  /// An agent: executors on its machine may come in plaintext.
  bool serves_executors = false;
  std::function<std::chrono::steady_clock::time_point()> now
    = std::chrono::steady_clock::now;
  /// The operator's, for the HTTP port; may be null.
  std::shared_ptr<http_certificate> http = nullptr;
};

/// Authenticates the peers of one secure node, ends their streams when a
/// credential is no longer valid, and collects the node's audit records.
/// Thread-safe.
class access_guard : public std::enable_shared_from_this<access_guard> {
public:
  using verdict_handler = std::function<void(result<principal_ptr>)>;

  /// Tokens of one address that the masters are asked about at once, and how
  /// many more may wait. Tokens that were valid lately do not count.
  static constexpr size_t checks_limit = 16;
  static constexpr size_t waiting_limit = 1024;

  explicit access_guard(guard_options options) : options_(std::move(options)) {
    // nop
  }

  const guard_options& options() const {
    return options_;
  }

  /// Of a master: where people log in. It is set before any port opens.
  void set_web_url(std::string url) {
    web_url_ = std::move(url);
  }

  const std::string& web_url() const {
    return web_url_;
  }

  /// Calls `done` once, on any thread. A peer without a credential is
  /// anonymous. Fails as the checker does, and with errc::limit_reached beyond
  /// `waiting_limit`.
  void authenticate(const peer_credential& shown, const verdict_handler& done);

  /// Calls `revoked` once, on any thread, if the credential becomes invalid
  /// while the result lives.
  std::shared_ptr<void> watch(const peer_credential& shown,
                              std::function<void(const status&)> revoked);

  /// Checks the watched tokens again, and the certificates if asked to.
  void recheck(bool with_certificates);

  /// Refuses the token of the executor in this container from now on.
  void revoke_executor(const std::string& container);

  /// Logs a record, and keeps it for take_audit. Beyond the limits of
  /// audit_queue, refusals are only counted.
  void audit(const session::AuditRecord& record);

  std::vector<session::AuditRecord> take_audit();

  /// Takes back records that no master has accepted.
  void return_audit(const std::vector<session::AuditRecord>& records);

private:
  struct watched_credential {
    peer_credential shown;
    std::map<uint64_t, std::function<void(const status&)>> watchers;
    bool is_checked = false;
  };

  struct token_check {
    peer_credential shown;
    verdict_handler done;
  };

  struct address_checks {
    size_t in_flight = 0;
    std::deque<token_check> waiting;
  };

  void check_in_turn(token_check one);
  void start_check(const token_check& one);
  void end_check(const std::string& address, const status& outcome);
  bool is_known(const std::string& token);
  status check_executor(const session::Principal& who);
  result<principal_ptr> conclude(const peer_credential& shown,
                                 result<session::TokenInfo> checked);
  void rechecked(const std::string& key, const status& outcome);

  const guard_options options_;
  std::string web_url_;
  std::mutex mutex_;
  std::map<std::string, address_checks> checks_;
  /// Hashes of tokens that were valid lately: a flood does not delay them.
  std::set<std::string> known_tokens_;
  /// Their containers, oldest first.
  std::deque<std::string> revoked_executors_;
  std::map<std::string, watched_credential> watched_;
  uint64_t last_watcher_ = 0;
  audit_queue audit_;
};

using guard_ptr = std::shared_ptr<access_guard>;

/// Writes the record to this process's log.
void log_audit_record(const session::AuditRecord& record);

} // namespace agora
