// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/services/serving/proxy_model.hpp"

#include <algorithm>

namespace agora::simulation {

void proxy_model::apply(const discovery::output_batch& batch) {
  sleepers_.take_changes(batch.pools);
  if (meter)
    meter->take_changes(batch.pools);
  for (const auto& [name, pool] : batch.pools)
    if (pool)
      pools_[name] = pool;
    else
      pools_.erase(name);
}

std::vector<std::pair<std::string, const discovery::backend*>>
proxy_model::backends_for(const std::string& host) const {
  std::vector<std::pair<std::string, const discovery::backend*>> found;
  for (const auto& entry : pools_)
    for (const auto& [name, backend] : entry.second->backends)
      if (std::ranges::count(backend.routing.matches, host,
                             &request_match::host)
          > 0)
        found.emplace_back(name, &backend);
  return found;
}

std::vector<discovery::server>
proxy_model::servers_for(const std::string& host) const {
  std::vector<discovery::server> found;
  for (const auto& [name, backend] : backends_for(host))
    for (const auto& server : backend->servers)
      found.push_back(server.second);
  return found;
}

bool proxy_model::restricts(const std::string& host,
                            const std::string& path) const {
  return std::ranges::all_of(backends_for(host), [&](const auto& entry) {
    return std::ranges::any_of(entry.second->routing.settings.access,
                               [&](const auto& rule) {
                                 return rule.path == path;
                               });
  });
}

void proxy_model::count(const std::string& host,
                        const discovery::server& server,
                        const traffic_counts& counts) {
  for (const auto& [name, backend] : backends_for(host))
    for (const auto& [id, one] : backend->servers)
      if (one.endpoint() == server.endpoint())
        meter->add(name, id, counts);
}

void proxy_model::note_use(const std::string& host, world::time_point now) {
  for (const auto& entry : backends_for(host))
    used_at_[entry.first] = now;
}

void proxy_model::report_use(world::time_point now,
                             discovery::output_report& into) const {
  std::vector<std::string> used;
  for (const auto& [name, at] : used_at_)
    if (now < at + std::chrono::seconds{1})
      used.push_back(name);
  sleepers_.report(used, into);
}

bool proxy_model::is_asleep(const std::string& host) const {
  return std::ranges::any_of(backends_for(host), [](const auto& entry) {
    return entry.second->is_asleep;
  });
}

request_outcome proxy_model::forward(const std::string& host) {
  auto servers = servers_for(host);
  auto outcome = request_outcome::served;
  size_t attempts = 0;
  for (size_t i = 0; i < servers.size() && attempts <= retries; ++i) {
    const auto& server = servers[++turns_[host] % servers.size()];
    auto what = processes_.connect(server.address, server.port).what;
    if (what == probe_outcome::answered || what == probe_outcome::hung) {
      failures_.erase(server.endpoint());
      return what == probe_outcome::hung ? request_outcome::slow : outcome;
    }
    if (++failures_[server.endpoint()] > failures_limit)
      continue;
    ++attempts;
    if (what == probe_outcome::no_connection)
      outcome = request_outcome::slow;
  }
  return request_outcome::failed;
}

} // namespace agora::simulation
