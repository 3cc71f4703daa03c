// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/load_cluster.hpp"
#include "tools/agora/client/cluster_client.hpp"

#include "agora/network/requests.pb.h"

#include <algorithm>

namespace agora::load {

status load_cluster::await_network() {
  constexpr std::chrono::milliseconds overview_pause{100};
  std::chrono::steady_clock::time_point next;
  size_t joined = 0;
  auto count_joined = [&] {
    session::ToolRequest request;
    request.set_get_network({});
    auto answer = client_->ask(request);
    network::Overview seen;
    if (!answer || !seen.ParseFromString(answer->network()))
      return;
    joined = std::ranges::count_if(seen.agents(), [](const auto& agent) {
      return agent.is_attached() && agent.has_subnet() && !agent.is_awaited();
    });
    if (seen.has_settings())
      return;
    network::Configure enable;
    enable.mutable_settings();
    request.set_set_network(enable.SerializeAsString());
    static_cast<void>(client_->ask(request));
  };
  return wait([&]() -> std::optional<std::string> {
    if (auto now = std::chrono::steady_clock::now(); now >= next) {
      next = now + overview_pause;
      count_joined();
    }
    if (joined >= agents_wanted_)
      return std::nullopt;
    return std::to_string(joined) + " agents are on the cluster network";
  });
}

} // namespace agora::load
