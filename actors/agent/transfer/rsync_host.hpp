// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/transfer/transfer_host.hpp"
#include "runtime/messaging/raw_stream.hpp"

#include <caf/fwd.hpp>

#include <filesystem>

namespace agora {

struct rsync_host_handles {
  std::shared_ptr<transfer_host> host;
  /// Takes the connections of other agents. It does not keep the host alive.
  stream_handler accept;
};

/// The transfer_host of a real machine, which owns the actor that runs its
/// jobs. Other agents reach it at `port`.
rsync_host_handles make_rsync_host(caf::actor_system& system,
                                   const std::filesystem::path& work_dir,
                                   uint16_t port);

} // namespace agora
