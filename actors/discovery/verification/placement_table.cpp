// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/verification/placement_table.hpp"

#include "actors/discovery/port_ranges.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

template <class Index>
const auto& indexed(const Index& index, const std::string& key) {
  static const typename Index::mapped_type none;
  auto found = index.find(key);
  return found != index.end() ? found->second : none;
}

template <class Index, class Fact>
void unindex(Index& index, const std::string& key, const Fact& fact) {
  auto& facts = index[key];
  facts.erase(&fact);
  if (facts.empty())
    index.erase(key);
}

void add_topics(const catalog::Facts::Task& task,
                std::set<std::string>& topics) {
  constexpr uint32_t longest_range = 64;
  topics.insert(task.instance());
  topics.insert(task.addresses().begin(), task.addresses().end());
  for (const auto& range : task.ports().ranges()) {
    auto length = range.last() - range.first();
    if (length > longest_range)
      topics.insert(task.host());
    else
      for (uint32_t i = 0; i <= length; ++i)
        topics.insert(
          placement_table::endpoint(task.host(), range.first() + i));
  }
}

} // namespace

std::string placement_table::endpoint(const std::string& host, uint32_t port) {
  return host + ":" + std::to_string(port);
}

void placement_table::take_task(const catalog::Facts::Task& task) {
  if (auto old = tasks_.find(task.id()); old != tasks_.end()) {
    unindex(by_instance_, old->second.instance(), old->second);
    unindex(by_host_, old->second.host(), old->second);
    for (const auto& address : old->second.addresses())
      unindex(by_address_, address, old->second);
    released_.erase(&old->second);
    tasks_.erase(old);
  }
  if (!task.has_host())
    return;
  const auto* added = &(tasks_[task.id()] = task);
  by_instance_[task.instance()].insert(added);
  by_host_[task.host()].insert(added);
  for (const auto& address : task.addresses())
    by_address_[address].insert(added);
}

std::set<std::string> placement_table::take(const catalog::Facts& facts) {
  if (facts.is_complete())
    *this = {};
  std::set<std::string> topics;
  for (const auto& task : facts.tasks()) {
    if (tasks_.contains(task.id()))
      add_topics(tasks_.at(task.id()), topics);
    if (task.has_host() && !facts.is_complete())
      add_topics(task, topics);
    take_task(task);
  }
  for (const auto& agent : facts.agents()) {
    if (auto old = agents_.find(agent.id()); old != agents_.end()) {
      topics.insert(old->second.host());
      unindex(agents_by_host_, old->second.host(), old->second);
      agents_.erase(old);
    }
    if (!agent.has_host())
      continue;
    topics.insert(agent.host());
    agents_by_host_[agent.host()].insert(&(agents_[agent.id()] = agent));
  }
  return topics;
}

const catalog::Facts::Task* placement_table::find(const std::string& key,
                                                  const std::string& host,
                                                  uint32_t port) const {
  const catalog::Facts::Task* best = nullptr;
  for (const auto* task : indexed(by_instance_, key))
    if (task->host() == host
        && (port == 0 || contains_port(task->ports(), port))
        && (best == nullptr || best->is_unreachable()))
      best = task;
  return best;
}

bool placement_table::is_anothers(const std::string& key,
                                  const std::string& host,
                                  uint32_t port) const {
  return std::ranges::any_of(indexed(by_host_, host), [&](const auto* task) {
    return !task->is_unreachable() && contains_port(task->ports(), port)
           && task->instance() != key;
  });
}

std::set<std::string> placement_table::release(const std::string& key) {
  std::set<std::string> topics;
  for (const auto* task : indexed(by_instance_, key))
    if (released_.insert(task).second)
      add_topics(*task, topics);
  return topics;
}

bool placement_table::is_in_use(const std::string& key, const std::string& host,
                                uint32_t port, bool counts_unreachable) const {
  return std::ranges::any_of(indexed(by_host_, host), [&](const auto* task) {
    return contains_port(task->ports(), port) && task->instance() != key
           && !released_.contains(task)
           && (counts_unreachable || !task->is_unreachable());
  });
}

const std::set<const catalog::Facts::Task*>&
placement_table::holders_of(const std::string& address) const {
  return indexed(by_address_, address);
}

bool placement_table::is_offered(const std::string& host, uint32_t port) const {
  return std::ranges::any_of(
    indexed(agents_by_host_, host), [&](const auto* agent) {
      return port == 0 || contains_port(agent->ports(), port);
    });
}

std::set<uint32_t> placement_table::agent_ports(const std::string& host) const {
  std::set<uint32_t> ports;
  for (const auto* agent : indexed(agents_by_host_, host))
    ports.insert(agent->http_port());
  return ports;
}

} // namespace agora::discovery
