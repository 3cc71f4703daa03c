// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/certificate_keeper.hpp"
#include "actors/security/master_link.hpp"
#include "runtime/security/access_guard.hpp"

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
  using clock = std::chrono::steady_clock;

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

  /// A master's keys also change without an answer, by its log.
  bool is_master() const {
    return master_ != nullptr;
  }

  /// The report to send now, if one is due and the last has its answer.
  std::optional<session::ToolRequest> next_report(certificate_keeper& keeper,
                                                  clock::time_point now);

  /// Tells the keeper which CAs count now. It may block.
  /// @param answer To the last report, if it has come since the last call.
  void follow(const std::optional<result<session::ToolResponse>>& answer,
              certificate_keeper& keeper);

  /// Writes a master's keys, after the keeper's refresh. Failures are logged.
  void store(const certificate_keeper& keeper, access_guard& guard);

private:
  status take_answer(const result<session::ToolResponse>& answer,
                     certificate_keeper& keeper);
  bool is_due(certificate_keeper& keeper, clock::time_point now) const;
  void warn_once(const status& problem);

  std::unique_ptr<key_holder> master_;
  std::shared_ptr<tls_context> client_;
  bool is_asking_ = false;
  clock::time_point asked_at_;
  std::string process_;
  tls_material reported_;
  std::string checked_ca_;
  bool is_rotating_ = false;
  bool is_refused_ = false;
  std::string last_problem_;
};

} // namespace agora
