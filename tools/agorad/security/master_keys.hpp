// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/cluster_authority.hpp"
#include "actors/security/key_follower.hpp"

namespace agora {

/// The key in `key_file`, unless a rotation has left its successor in
/// `work_dir`.
result<cluster_key> read_newest_key(const std::filesystem::path& key_file,
                                    const std::filesystem::path& work_dir);

/// A master issues its own certificate.
result<std::string>
issue_own_certificate(const cluster_key& key,
                      const session::IssueCertificate& wanted,
                      std::chrono::seconds ttl);

/// Keeps a master's files and certificate in step with its key ring. It is used
/// by one thread.
class master_keys : public key_holder {
public:
  struct place {
    uint32_t number = 0;
    std::filesystem::path work_dir;
    std::filesystem::path key_file;
    std::vector<node_address> masters;
  };

  /// Stages the key that an unfinished rotation has left on the disk.
  master_keys(std::shared_ptr<cluster_authority> authority, place where,
              caf::actor_system& system);

  void update(certificate_keeper& keeper) override;
  status store(const certificate_keeper& keeper) override;
  bool is_rotating() const override;
  void add_to(session::KeyReport& report) const override;
  void take(const session::KeyUpdate& update) override;
  void try_staged_key() override;

private:
  status store_keys();
  status store_admin_token();

  std::shared_ptr<cluster_authority> authority_;
  place place_;
  caf::actor_system& system_;
  /// The work directory, and that of `agorad local` around it.
  std::vector<std::filesystem::path> homes_;
  /// What the files have.
  const cluster_key* stored_current_;
  const cluster_key* stored_newest_;
  const cluster_key* stored_admin_ = nullptr;
  std::string stored_ca_;
  std::string followed_;
  std::unique_ptr<master_link> trial_;
  const cluster_key* tried_ = nullptr;
};

} // namespace agora
