// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/unlisted_instances.hpp"

#include "actors/discovery/checks/check_table.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

/// Only a probe can tell that an unlisted instance has ended.
bool can_be_probed(const catalog::Definition& app,
                   const catalog::Instance& one) {
  return !one.address().empty() && !tcp_ports_of(app, one).empty();
}

/// Puts an instance's ports into the order of another definition. A port is
/// found by its name, or by its index if it has none.
catalog::Instance with_ports_of(const catalog::Definition& to,
                                const catalog::Definition& from,
                                const catalog::Instance& one) {
  auto moved = one;
  moved.clear_ports();
  for (const auto& port : to.ports()) {
    auto index = moved.ports_size();
    if (!port.name().empty())
      index
        = static_cast<int>(std::ranges::find(from.ports(), port.name(),
                                             &catalog::Definition::Port::name)
                           - from.ports().begin());
    moved.add_ports(index < one.ports_size() ? one.ports(index) : 0);
  }
  return moved;
}

} // namespace

const catalog::Service& listed_part(const catalog::Service& service) {
  if (std::ranges::none_of(service.instances(),
                           &catalog::Instance::is_unlisted))
    return service;
  return service.listed();
}

std::optional<catalog::Service>
add_unlisted(std::optional<catalog::Service> listed,
             const catalog::Service& before, uint64_t generation) {
  auto is_restored = generation > before.generation();
  const auto& present = listed ? *listed : catalog::Service::default_instance();
  // A restored definition is older than the routes; a later change is newer.
  auto is_redefined = listed && !is_restored
                      && present.definition().SerializeAsString()
                           != before.listed().definition().SerializeAsString();
  const auto& routed = (is_redefined ? present : before).definition();
  std::map<std::string, catalog::Instance> instances;
  for (const auto& one : before.instances()) {
    if (!one.is_unlisted() && !(is_restored && is_serving(one)))
      continue;
    auto kept = with_ports_of(routed, before.definition(), one);
    kept.set_is_unlisted(true);
    kept.set_state(catalog::Instance::UNREACHABLE);
    kept.set_was_ready(true);
    if (can_be_probed(routed, kept))
      instances[one.id()] = std::move(kept);
  }
  for (const auto& one : present.instances())
    instances.erase(one.id());
  if (instances.empty())
    return listed;
  for (const auto& one : present.instances())
    instances[one.id()] = with_ports_of(routed, present.definition(), one);
  catalog::Service merged;
  merged.set_framework(before.framework());
  *merged.mutable_definition() = routed;
  for (auto& entry : instances)
    *merged.add_instances() = std::move(entry.second);
  if (listed)
    *merged.mutable_listed() = std::move(*listed);
  return merged;
}

} // namespace agora::discovery
