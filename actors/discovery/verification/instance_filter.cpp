// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/verification/instance_filter.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

using instances_by_id = std::map<std::string_view, const catalog::Instance*>;

/// A rolling deployment must not take out the instances that it replaces while
/// their successors are not routed.
void hold_drains(catalog::Service& service, const instances_by_id& before) {
  for (auto& one : *service.mutable_instances()) {
    if (one.state() != catalog::Instance::DRAINING || !before.contains(one.id())
        || before.at(one.id())->state() != catalog::Instance::READY)
      continue;
    one.set_state(catalog::Instance::READY);
    one.set_is_held(true);
  }
}

} // namespace

std::string instance_key_prefix(const std::string& tenant,
                                const catalog::Definition& app) {
  return app.has_owner() ? "" : tenant + " " + app.id() + " ";
}

void instance_filter::apply(catalog::Service& service,
                            const std::string& tenant,
                            const catalog::Service& before) {
  auto prefix = instance_key_prefix(tenant, service.definition());
  if (tenant.empty()) {
    for (auto& one : *service.mutable_instances())
      check_administrators(prefix + one.id(), one);
    return;
  }
  instances_by_id earlier;
  for (const auto& one : before.instances())
    earlier[one.id()] = &one;
  std::set<std::string> seen;
  auto lacks_successor = false;
  for (auto& one : std::exchange(*service.mutable_instances(), {})) {
    if (!seen.insert(one.id()).second)
      continue;
    const auto* old
      = earlier.contains(one.id()) ? earlier.at(one.id()) : nullptr;
    if (old != nullptr
        && (old->host() != one.host()
            || old->has_task_address() != one.has_task_address()
            || old->task_address() != one.task_address()))
      old = nullptr;
    auto listed_ports = one.ports();
    auto is_ready = one.state() == catalog::Instance::READY;
    auto is_kept = one.has_task_address()
                     ? check_address(prefix + one.id(), one, old)
                     : check_tenants(prefix + one.id(), one, old);
    if (is_ready
        && (!is_kept || !is_serving(one)
            || !std::ranges::equal(listed_ports, one.ports()))) {
      service.set_refused_host(one.host());
      lacks_successor = true;
    }
    if (is_kept)
      *service.add_instances() = std::move(one);
  }
  if (lacks_successor)
    hold_drains(service, earlier);
}

void instance_filter::check_administrators(const std::string& key,
                                           catalog::Instance& one) {
  auto is_lost = [&](uint32_t port) {
    return is_reused(key, one.host(), port);
  };
  if (one.state() == catalog::Instance::UNREACHABLE && one.was_ready()
      && (one.has_task_address() ? has_lost_address(key, one, false)
                                 : std::ranges::any_of(one.ports(), is_lost)))
    one.set_was_ready(false);
}

/// Whether a reachable task of another instance has its address.
bool instance_filter::has_lost_address(const std::string& key,
                                       const catalog::Instance& one,
                                       bool is_confirmed) {
  topics.insert(one.task_address());
  return std::ranges::any_of(
    placed_.holders_of(one.task_address()), [&](const auto* task) {
      // The tasks of one executor share its address.
      return !task->is_unreachable() && task->instance() != key
             && !(is_confirmed && task->host() == one.host());
    });
}

/// All ports at a task's address are its own.
/// @returns whether the instance stays.
bool instance_filter::check_address(const std::string& key,
                                    catalog::Instance& one,
                                    const catalog::Instance* before) {
  topics.insert(key);
  auto is_placed = false;
  auto runs = false;
  for (const auto* task : placed_.holders_of(one.task_address())) {
    if (task->instance() != key || task->host() != one.host())
      continue;
    is_placed = true;
    runs = runs || !task->is_unreachable();
  }
  one.set_is_confirmed(runs);
  correct_agent_port(one, before);
  if (!runs)
    topics.insert({root_topic, one.host()});
  if (!has_lost_address(key, one, runs)
      && (is_placed
          || (before != nullptr && before->has_is_confirmed()
              && is_serving(*before) && is_in_grace(one))))
    return true;
  if (source_ != fact_source::lost || !is_plausible(key, one, 0))
    return false;
  // No agent offers its address, so it gets no route and no name. It stays only
  // to displace an unreachable instance.
  one.set_state(catalog::Instance::STARTING);
  one.clear_number();
  one.clear_needs_weight();
  return true;
}

/// @returns whether anything is left of the instance.
bool instance_filter::check_tenants(const std::string& key,
                                    catalog::Instance& one,
                                    const catalog::Instance* before) {
  topics.insert(key);
  auto is_confirmed = [&](uint32_t port) {
    const auto* task = placed_.find(key, one.host(), port);
    return task != nullptr && !task->is_unreachable();
  };
  auto runs = is_confirmed(0);
  if (!runs && !accepts(key, one, 0, before))
    return false;
  one.set_is_confirmed(runs);
  for (auto& port : *one.mutable_ports()) {
    if (port == 0 || is_confirmed(port))
      continue;
    if (accepts(key, one, port, before))
      one.set_is_confirmed(false);
    else if (runs)
      port = 0;
    else
      return false;
  }
  if (source_ == fact_source::lost)
    one.set_is_confirmed(true);
  correct_agent_port(one, before);
  return true;
}

/// Whether the masters may have placed it there since they were last heard.
bool instance_filter::is_plausible(const std::string& key,
                                   const catalog::Instance& one,
                                   uint32_t port) {
  if (source_ == fact_source::root || source_ == fact_source::masters)
    return false;
  const auto& host = one.host();
  topics.insert({host, placement_table::endpoint(host, port)});
  return one.state() != catalog::Instance::UNREACHABLE
         && placed_.is_offered(host, port)
         && !placed_.is_in_use(key, host, port, source_ != fact_source::lost);
}

/// For a port that is not confirmed. Port 0 stands for the host alone.
bool instance_filter::accepts(const std::string& key,
                              const catalog::Instance& one, uint32_t port,
                              const catalog::Instance* before) {
  const auto& host = one.host();
  topics.insert(root_topic);
  if (placed_.find(key, host, port) != nullptr)
    return !is_reused(key, host, port);
  if (is_plausible(key, one, port))
    return true;
  // What an older release has routed was never checked.
  return before != nullptr
         && (before->has_is_confirmed() || placed_.is_offered(host, port))
         && (port == 0 || std::ranges::count(before->ports(), port) > 0)
         && !is_reused(key, host, port) && is_in_grace(one);
}

bool instance_filter::is_reused(const std::string& key, const std::string& host,
                                uint32_t port) {
  topics.insert({host, placement_table::endpoint(host, port)});
  return port != 0 && placed_.is_anothers(key, host, port);
}

bool instance_filter::is_in_grace(const catalog::Instance& one) {
  // Only a connected agent tells the masters its tasks. Probes end an unlisted
  // instance.
  if (auto agents = placed_.agent_ports(one.host());
      source_ != fact_source::root || agents.empty() || agents.contains(0)
      || one.is_unlisted())
    return true;
  auto until
    = earlier_.try_emplace(one.id(), now_ + grace_period).first->second;
  if (until <= now_)
    return false;
  deadlines[one.id()] = until;
  return true;
}

/// Discovery probes this port, so a tenant must not choose it.
void instance_filter::correct_agent_port(catalog::Instance& one,
                                         const catalog::Instance* before) {
  auto known = placed_.agent_ports(one.host());
  if (one.agent_port() == 0 || known.contains(one.agent_port()))
    return;
  topics.insert(one.host());
  // The masters do not know the port of an agent that they have lost.
  if (before != nullptr && before->has_is_confirmed()
      && (known.empty() || known.contains(0)))
    one.set_agent_port(before->agent_port());
  else
    one.set_agent_port(known.size() == 1 ? *known.begin() : 0);
}

} // namespace agora::discovery
