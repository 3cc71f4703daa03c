// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/certificate_keeper.hpp"
#include "actors/security/key_follower.hpp"
#include "actors/security/master_link.hpp"

#include <condition_variable>
#include <thread>

namespace agora {

class cluster_authority;

/// What a secure node runs beside its actors. Each second, its thread keeps the
/// certificate current, checks the tokens of open streams, and sends audit
/// records to the leader. It must end before the actor system does.
class node_security {
public:
  /// @param options Without the TLS context. A missing checker asks the
  /// masters.
  node_security(certificate_keeper keeper, std::shared_ptr<master_link> masters,
                guard_options options, key_follower keys = {});
  node_security(const node_security&) = delete;
  node_security& operator=(const node_security&) = delete;
  ~node_security();

  const guard_ptr& guard() const {
    return guard_;
  }

  /// Gives its thread one more job.
  void each_second(std::function<void()> job);

  const std::shared_ptr<master_link>& masters() const {
    return masters_;
  }

  /// Of a master.
  std::shared_ptr<cluster_authority> authority;
  /// Of an agent.
  std::string executor_key;

private:
  void run();
  void send_audit();
  void reload_http_certificate();
  void publish_expiry() const;

  certificate_keeper keeper_;
  std::shared_ptr<master_link> masters_;
  key_follower keys_;
  guard_ptr guard_;
  std::vector<std::function<void()>> jobs_;
  std::string http_problem_;
  std::mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ = false;
  std::thread thread_;
};

/// Null without security.
using security_ptr = std::shared_ptr<node_security>;

inline guard_ptr guard_of(const security_ptr& security) {
  return security ? security->guard() : nullptr;
}

/// Checks tokens at the leader. It fails with errc::unreachable once the link
/// has ended.
credential_checker remote_checker(const std::shared_ptr<master_link>& masters);

/// Renews at the masters.
certificate_keeper::issuer
remote_issuer(const std::shared_ptr<master_link>& masters);

} // namespace agora
