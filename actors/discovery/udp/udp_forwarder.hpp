// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"

#include <filesystem>
#include <map>
#include <memory>

namespace agora::discovery {

struct udp_target {
  /// With a numeric host, as all addresses here.
  node_address address;
  uint32_t weight = 1;
};

struct udp_route {
  node_address listen;
  std::vector<udp_target> targets;
  /// Otherwise, the source_filter says who may send to it.
  bool is_public = false;
};

/// Passes datagrams between clients and targets, on a thread that starts with
/// the first route. Each client keeps its target until that is removed. What
/// cannot be sent at once is dropped.
class udp_forwarder {
public:
  /// @param sources_file That of a source_filter.
  explicit udp_forwarder(std::filesystem::path sources_file);
  ~udp_forwarder();

  /// Replaces all routes.
  /// @returns why it cannot listen, by the index of the route.
  std::map<size_t, std::string>
  set_routes(const std::vector<udp_route>& routes);

private:
  class loop;

  std::filesystem::path sources_file_;
  std::unique_ptr<loop> loop_;
};

} // namespace agora::discovery
