// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/cluster/load_cluster.hpp"
#include "tools/agora/client/cluster_client.hpp"

// What a load reads of its cluster: the status, and the use of its processes.

namespace agora::load {

result<session::ClusterStatus> load_cluster::ask_status() {
  session::ToolRequest request;
  request.mutable_get_status();
  auto answer = client_->ask(std::move(request));
  if (!answer)
    return answer.error();
  return answer->status();
}

result<uint64_t> load_cluster::count_elections() {
  auto now = ask_status();
  if (!now)
    return now.error();
  return now->epoch().term() - first_term_;
}

std::optional<session::ClusterStatus> load_cluster::poll_status() {
  constexpr std::chrono::microseconds pause_per_agent{5};
  if (std::chrono::steady_clock::now() < next_poll_)
    return std::nullopt;
  auto answer = ask_status();
  if (!answer)
    return std::nullopt;
  next_poll_
    = std::chrono::steady_clock::now() + pause_per_agent * agents_wanted_;
  return std::move(*answer);
}

bool load_cluster::has_own_master() const {
  return own_.has_value();
}

result<process_usage> load_cluster::master_usage() {
  auto leads = own_->size() == 1 ? result<size_t>{size_t{0}} : leading_master();
  if (!leads)
    return std::move(leads.error());
  return read_usage(own_->pid(*leads));
}

status load_cluster::await_shims() {
  return wait([this]() -> std::optional<std::string> {
    size_t left = 0;
    for (const auto& agent : real_agents_)
      left += count_children(agent.pid());
    if (left == 0)
      return std::nullopt;
    return std::to_string(left) + " shims still run";
  });
}

std::chrono::microseconds load_cluster::agents_cpu() const {
  std::chrono::microseconds sum{0};
  for (const auto& worker : agents_)
    if (auto used = read_usage(worker.pid()))
      sum += used->cpu;
  for (const auto& agent : real_agents_)
    if (auto used = read_usage(agent.pid()))
      sum += used->cpu + used->children_cpu;
  return sum;
}

std::chrono::microseconds load_cluster::frameworks_cpu() const {
  std::chrono::microseconds sum{0};
  for (const auto& worker : frameworks_)
    if (auto used = read_usage(worker.pid()))
      sum += used->cpu;
  return sum;
}

uint32_t load_cluster::connections() const {
  uint32_t sockets = 0;
  for (const auto* group : {&agents_, &frameworks_})
    for (const auto& worker : *group)
      sockets += count_sockets(worker.pid());
  // The load has the same connections to each master.
  return static_cast<uint32_t>((sockets + masters_.size() - 1) / masters_.size()
                               + real_agents_.size());
}

} // namespace agora::load
