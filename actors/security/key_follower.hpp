// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/certificate_keeper.hpp"
#include "actors/security/master_link.hpp"
#include "runtime/security/access_guard.hpp"

#include <future>

namespace agora {

/// What a master, which has the cluster key, does besides in a rotation.
class key_holder {
public:
  virtual ~key_holder() = default;

  /// Tells the keeper which CAs count now.
  virtual void update(certificate_keeper& keeper) = 0;

  /// Writes what has changed. It tries again at the next call if that fails.
  virtual status store(const certificate_keeper& keeper) = 0;

  virtual bool is_rotating() const = 0;

  virtual void add_to(session::KeyReport& report) const = 0;

  /// Stages the key in the leader's answer, if it is the one in the log.
  virtual void take(const session::KeyUpdate& update) = 0;

  /// For when no leader accepts this master. If another uses the staged key,
  /// the cluster has switched while this master was away, and it does so too.
  virtual void try_staged_key() = 0;
};

/// A node's side of a key rotation: it reports its keys to the leader, and
/// follows the answer. Masters and servers poll. Agents are too many for that,
/// and report when the leader asks them to.
class key_follower {
public:
  /// Of an agent.
  key_follower() = default;

  explicit key_follower(std::unique_ptr<key_holder> master)
    : master_(std::move(master)) {
    // nop
  }

  /// Of a scheduler or a balancer.
  /// @param client What it verifies other nodes with.
  explicit key_follower(std::shared_ptr<tls_context> client)
    : client_(std::move(client)) {
    // nop
  }

  /// Due every second, from one thread. It refreshes the keeper too. Failures
  /// are logged.
  void refresh(certificate_keeper& keeper, const master_link& masters,
               access_guard& guard);

private:
  using clock = std::chrono::steady_clock;

  status take_answer(certificate_keeper& keeper);
  bool is_due(certificate_keeper& keeper) const;
  void send_report(const certificate_keeper& keeper,
                   const master_link& masters);

  std::unique_ptr<key_holder> master_;
  std::shared_ptr<tls_context> client_;
  std::future<result<session::ToolResponse>> answer_;
  /// It is kept, so that a lost callback does not break the future.
  std::shared_ptr<std::promise<result<session::ToolResponse>>> promise_;
  clock::time_point asked_at_;
  std::string process_;
  tls_material reported_;
  std::string checked_ca_;
  bool is_rotating_ = false;
  bool is_refused_ = false;
  std::string last_problem_;
};

} // namespace agora
