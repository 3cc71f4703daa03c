// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/worker_tracker.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

std::set<std::string> enabled_servers(const worker_contents& worker) {
  std::set<std::string> names;
  for (const auto& entry : worker.backends)
    for (const auto& [name, one] : entry.second)
      if (one.is_enabled)
        names.insert(name);
  return names;
}

} // namespace

void worker_tracker::note_old_workers(const std::set<int>& pids) {
  auto now = std::chrono::steady_clock::now();
  std::erase_if(old_workers_, [&](const auto& entry) {
    return !pids.contains(entry.first);
  });
  for (auto pid : pids) {
    auto [entry, is_new] = old_workers_.try_emplace(pid, old_worker{now});
    auto& [since, usable] = entry->second;
    if (is_new && pid == worker_)
      usable = enabled_servers(loaded_);
    if (now >= since + haproxy_idle_timeout)
      usable.emplace();
  }
}

status worker_tracker::follow(const haproxy_processes& running) {
  note_old_workers(running.old_workers);
  if (running.worker == 0)
    return fail(errc::unreachable, "HAProxy has no worker");
  if (running.worker == worker_)
    return {};
  auto contents = socket_.contents(running.worker);
  if (!contents)
    return contents.error();
  loaded_ = std::move(*contents);
  worker_ = running.worker;
  retiring_.clear();
  return {};
}

status worker_tracker::set_servers(const backend_map& backends) {
  std::vector<std::string> commands;
  for (const auto& [name, wanted] : backends) {
    auto live = loaded_.backends.find(name);
    if (live == loaded_.backends.end())
      continue;
    plan_servers(name, *wanted, live->second, commands);
    if (std::ranges::any_of(live->second, [](const auto& entry) {
          return !entry.second.is_enabled;
        }))
      retiring_.insert(name);
  }
  auto answer = socket_.run(worker_, commands);
  if (!answer)
    return answer.error();
  if (auto error = first_error(*answer); !error.empty())
    return fail(errc::conflict, "HAProxy refuses a command: " + error);
  return {};
}

void worker_tracker::count(const server_stats& row) {
  auto live = loaded_.backends.find(row.backend);
  if (live == loaded_.backends.end() || !live->second.contains(row.name))
    return;
  auto added = row.total.since(
    std::exchange(live->second.at(row.name).counted, row.total));
  added.latency_ms = (added.requests - added.connections) * row.latency_ms;
  meter_.add(row.backend, original_server(row.name), added);
}

status worker_tracker::count_traffic() {
  auto rows = socket_.stats(worker_);
  if (!rows)
    return rows.error();
  for (const auto& row : *rows) {
    count(row);
    meter_.add(row.backend, original_server(row.name),
               {.unanswered = row.total.unanswered});
  }
  return {};
}

/// Deletes a backend's disabled servers that are idle, and notes the others.
status worker_tracker::retire_servers(const std::string& name,
                                      std::set<std::string>& busy) {
  auto rows = socket_.stats(worker_, name);
  if (!rows)
    return rows.error();
  std::set<std::string> active;
  for (const auto& row : *rows) {
    // A server's counters are deleted with it.
    count(row);
    if (row.is_busy) {
      active.insert(row.name);
      busy.insert(original_server(row.name));
    }
  }
  auto is_done = true;
  std::erase_if(loaded_.backends.at(name), [&](const auto& entry) {
    if (entry.second.is_enabled)
      return false;
    // HAProxy refuses while it has an idle connection to the server.
    auto answer
      = active.contains(entry.first)
          ? std::string{}
          : socket_.run(worker_, {"del server " + name + "/" + entry.first});
    auto is_deleted = answer && answer->starts_with("Server deleted");
    is_done = is_done && is_deleted;
    return is_deleted;
  });
  if (is_done)
    retiring_.erase(name);
  return {};
}

status worker_tracker::find_busy(const std::set<std::string>& draining,
                                 std::set<std::string>& busy) {
  for (const auto& name : std::set{retiring_})
    if (auto bad = retire_servers(name, busy))
      return bad;
  for (const auto& [pid, old] : old_workers_) {
    for (const auto& name : draining)
      if (!old.usable || old.usable->contains(name))
        busy.insert(name);
    if (std::ranges::includes(busy, draining))
      break;
    auto active = socket_.busy_servers(pid);
    if (!active)
      return active.error();
    for (const auto& used : *active)
      busy.insert(original_server(used));
  }
  std::erase_if(busy, [&](const std::string& name) {
    return !draining.contains(name);
  });
  return {};
}

} // namespace agora::discovery
