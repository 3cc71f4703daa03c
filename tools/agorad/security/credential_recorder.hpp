// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/cluster_authority.hpp"
#include "actors/security/master_link.hpp"

#include <filesystem>

namespace agora {

/// Tells the leader of the credentials that were made without the log, so that
/// they are listed: this master's certificate, and the tokens beside its key.
struct credential_recorder {
  /// Sends those that the log lacks.
  void operator()() const;

  std::shared_ptr<cluster_authority> authority;
  std::shared_ptr<master_link> masters;
  std::filesystem::path directory;
  /// This master's HOST:PORT.
  std::string address;
};

/// Signs a join token before there is a log, and leaves it in `directory` for
/// the recorder.
std::string make_first_join_token(const cluster_authority& authority,
                                  session::Principal::Level level,
                                  const std::filesystem::path& directory,
                                  const std::vector<node_address>& masters);

} // namespace agora
