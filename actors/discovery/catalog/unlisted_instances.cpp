// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/unlisted_instances.hpp"

#include "actors/discovery/checks/check_table.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

/// Only probes, of it or of its agent, end an unlisted instance.
bool can_be_probed(const catalog::Definition& app,
                   const catalog::Instance& one) {
  return !one.address().empty()
         && (one.agent_port() != 0 || !tcp_ports_of(app, one).empty());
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

/// Tasks do not carry a Bamboo rule. The one that was routed before a restore
/// stays until a user changes the restored one.
bool keeps_rule(const catalog::Definition& listed,
                const catalog::Service& before, bool is_restored) {
  const auto& rule = before.definition().rule();
  return !rule.empty() && rule != listed.rule()
         && (is_restored
             || listed.rule() == listed_part(before).definition().rule());
}

} // namespace

const catalog::Service& listed_part(const catalog::Service& service) {
  if (!service.has_listed()
      && std::ranges::none_of(service.instances(),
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
  auto knows_better
    = present.definition().is_inferred() && !before.definition().is_inferred();
  auto is_redefined = listed && !knows_better && !is_restored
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
    kept.clear_canary_percent();
    if (can_be_probed(routed, kept))
      instances[one.id()] = std::move(kept);
  }
  for (const auto& one : present.instances())
    instances.erase(one.id());
  auto has_lost_rule
    = listed && keeps_rule(present.definition(), before, is_restored);
  auto is_as_listed = instances.empty() && !knows_better;
  if (is_as_listed && !has_lost_rule)
    return listed;
  auto definition = is_as_listed ? present.definition() : routed;
  if (listed)
    definition.set_rule((has_lost_rule ? before : present).definition().rule());
  if (definition.rule().empty())
    definition.clear_rule();
  for (const auto& one : present.instances())
    instances[one.id()] = with_ports_of(definition, present.definition(), one);
  catalog::Service merged;
  merged.set_framework(before.framework());
  *merged.mutable_definition() = std::move(definition);
  for (auto& entry : instances)
    *merged.add_instances() = std::move(entry.second);
  if (listed)
    *merged.mutable_listed() = std::move(*listed);
  return merged;
}

} // namespace agora::discovery
