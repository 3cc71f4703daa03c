// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/agent/container_api.hpp"
#include "runtime/base/fair_share.hpp"
#include "runtime/messaging/forwarded_socket.hpp"

namespace agora::mesos {

/// Connections to containers' ports. As with a session, one request opens a
/// connection and streams its output, and another brings its input. Both block.
class forward_api {
public:
  answer open(const container_api& containers,
              const std::filesystem::path& work_dir, const exchange& asked);
  answer feed(const exchange& asked);
  size_t open_connections();

private:
  std::mutex mutex_;
  fair_share open_;
  /// Those without input yet, by the ids of their token and of the connection.
  std::map<std::string, std::shared_ptr<forwarded_socket>> unfed_;
};

} // namespace agora::mesos
