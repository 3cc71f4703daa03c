// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"

#include "actors/frameworks/service/balancing/traffic_split.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/instance_network.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/model/routing_view.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/frameworks/service/state/service_goal.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Nothing says yet that it listens, or that it will keep running.
bool is_untested(const instance& which) {
  return which.record.awaits_answer()
         || (which.record.has_trial() && !which.healthy());
}

/// @param others_serve Clients do not depend on an untested instance.
catalog::Instance::State catalog_state(const instance& which,
                                       bool others_serve) {
  if (which.record.stopping())
    return which.record.has_drain_until() ? catalog::Instance::DRAINING
                                          : catalog::Instance::STOPPING;
  if (which.is_unreachable())
    return catalog::Instance::UNREACHABLE;
  if (which.is_available() && !(others_serve && is_untested(which)))
    return catalog::Instance::READY;
  return which.healthy() == false ? catalog::Instance::UNHEALTHY
                                  : catalog::Instance::STARTING;
}

/// Lets the balancers say in time whether the target's routes can be had.
void describe_next(const Spec& target, catalog::Definition& into) {
  catalog::Definition next;
  next.set_id(into.id());
  if (into.has_rule())
    next.set_rule(into.rule());
  describe_for_routing(target, next);
  auto same_label = [](const auto& one, const auto& other) {
    return one.key() == other.key() && one.value() == other.value();
  };
  if (!std::ranges::equal(next.labels(), into.labels(), same_label)
      || next.http().prefix() != into.http().prefix()
      || !std::ranges::equal(next.http().redirect_from(),
                             into.http().redirect_from()))
    *into.mutable_next() = std::move(next);
}

/// An image may have no check of its own, and Compose's TCP check of a port
/// shows no more than a balancer's probe does.
bool has_telling_check(const App& app) {
  return !app.readiness_checks().empty()
         || std::ranges::any_of(app.health_checks(), [&](const auto& check) {
              return !check.from_image()
                     && !(app.has_docker_rules()
                          && check.protocol() == HealthCheck::TCP);
            });
}

/// Asks the balancers for the pages of all versions, so that they compare.
void describe_pages(const App& routed, const App& target,
                    catalog::Definition& into) {
  if (has_telling_check(target) || routed.http().grpc() || target.http().grpc())
    return;
  for (int i = 0; i < into.ports_size(); ++i)
    if (auto hosts = domains_of(routed, i); !hosts.empty())
      into.mutable_ports(i)->set_page_host(
        hosts[0].starts_with('*') ? "www" + hosts[0].substr(1) : hosts[0]);
}

/// @param launched The spec that the instance runs, if it is not `routed`.
void add_endpoints(const InstanceRecord& record, const Spec* launched,
                   const Spec& routed, catalog::Instance& into) {
  const auto& own = launched != nullptr ? *launched : routed;
  if (has_named_network(own.app()))
    into.set_task_address(routed_address(own.app(), record));
  for (int i = 0; i < routed.app().port_definitions_size(); ++i) {
    auto index = own_port_index(launched, routed, i);
    auto port = index >= 0 ? live_port(record, own, index) : 0;
    into.add_ports(port != 0 ? record.ports(index) : 0);
    if (into.has_task_address())
      into.add_task_ports(port);
  }
}

} // namespace

std::optional<catalog::Service> catalog_entry(const service_table& table,
                                              const service_entry& service,
                                              const Spec* spec) {
  auto any = [&](auto holds) {
    return std::ranges::any_of(service.instances, holds,
                               &instance_map::value_type::second);
  };
  if (spec == nullptr)
    spec = routed_spec(table, service);
  // A deleted app stays until its instances have ended.
  if (spec == nullptr && any(std::not_fn(&instance::is_unreachable)))
    spec = service.history.empty() ? &service.record.target()
                                   : &service.history.rbegin()->second;
  if (spec == nullptr)
    return std::nullopt;
  catalog::Service entry;
  auto& definition = *entry.mutable_definition();
  definition.set_id(service.id);
  const auto& record = service.record;
  auto is_superseded = record.has_target()
                       && spec->version() < record.target().version()
                       && record.original_claimed_at() != 0;
  definition.set_claimed_at(is_superseded ? record.original_claimed_at()
                                          : record.claimed_at());
  if (const auto& app = service.last_spec().app();
      !table.scope.is_root && app.tenant().has_service_ports()) {
    definition.mutable_child()->set_role(app.role());
    *definition.mutable_child()->mutable_service_ports()
      = listed_service_ports(app);
  }
  // A rule may be older than the app. Balancers would send its writes anywhere.
  if (auto rule = table.rules.find(service.id);
      rule != table.rules.end() && !spec->app().has_primary()) {
    definition.set_rule(rule->second.acl());
    definition.set_claimed_at(
      std::max(definition.claimed_at(), rule->second.changed_at()));
  }
  describe_for_routing(*spec, definition);
  if (record.has_target())
    describe_pages(spec->app(), record.target().app(), definition);
  if (record.has_target() && record.target().config() != spec->config()) {
    describe_next(record.target(), definition);
    add_next_access(spec->app(), record.target().app(), definition);
  }
  if (record.has_asleep_since())
    definition.set_is_asleep(true);
  auto others_serve = any([](const instance& one) {
    return one.is_proven();
  });
  for (const auto& [id, which] : service.instances) {
    auto& listed = *entry.add_instances();
    listed.set_id(id);
    listed.set_state(catalog_state(which, others_serve));
    listed.set_version(which.record.version());
    listed.set_config(which.record.config());
    if (which.is_unreachable() && which.may_serve() && !is_untested(which))
      listed.set_was_ready(true);
    if (which.record.awaits_answer() && which.is_available())
      listed.set_awaits_answer(true);
    listed.set_host(which.record.host());
    listed.set_agent_port(which.record.agent_port());
    if (which.record.has_number())
      listed.set_number(which.record.number());
    const auto* launched = which.record.config() != spec->config()
                             ? service.find_config(which.record.config())
                             : nullptr;
    add_endpoints(which.record, launched, *spec, listed);
  }
  if (auto percent = canary_percent(table, service))
    apply_split(
      {record.target().config(), *percent, record.canary().balanced()}, entry);
  if (auto unjudged = unjudged_config(service))
    apply_split({*unjudged, 0}, entry);
  return entry;
}

std::set<std::string> withheld_instances(const service_table& table,
                                         const service_entry& service) {
  std::set<std::string> ids;
  if (!canary_percent(table, service) && !unjudged_config(service))
    return ids;
  if (auto entry = catalog_entry(table, service))
    for (const auto& one : entry->instances())
      if (one.state() != catalog::Instance::READY && !one.was_ready())
        ids.insert(one.id());
  return ids;
}

catalog::Instance as_reached(catalog::Instance listed) {
  if (listed.has_task_address()) {
    listed.set_host(listed.task_address());
    *listed.mutable_ports() = listed.task_ports();
  }
  return listed;
}

void for_each_catalog_entry(
  const service_table& table,
  const std::function<void(catalog::Service)>& visit) {
  for (const auto& [id, service] : table.services)
    if (auto entry = catalog_entry(table, service))
      visit(std::move(*entry));
  for (const auto& [id, entry] : table.discovered)
    if (table.find(id) == nullptr)
      visit(entry);
}

void catalog_publisher::publish_tenants(catalog::Tenants tenants) {
  if (tenants.SerializeAsString() == tenants_.SerializeAsString())
    return;
  tenants_ = std::move(tenants);
  catalog::Change change;
  *change.mutable_tenants() = tenants_;
  if (is_active_)
    emit({}, std::move(change));
}

void catalog_publisher::publish_facts(catalog::Facts facts) {
  if (!is_active_ || facts.ByteSizeLong() == 0)
    return;
  catalog::Change change;
  *change.mutable_facts() = std::move(facts);
  emit({}, std::move(change));
}

void catalog_publisher::publish(const std::string& id) {
  if (!is_active_)
    return;
  const auto* service = context_.table.find(id);
  if (auto entry = service != nullptr ? catalog_entry(context_.table, *service)
                                      : std::nullopt) {
    compare(id, *entry);
  } else if (auto found = context_.table.discovered.find(id);
             service == nullptr && found != context_.table.discovered.end()) {
    compare(id, found->second);
  } else if (published_.erase(id) > 0) {
    catalog::Change change;
    change.set_removed(true);
    emit(id, std::move(change));
  }
}

void catalog_publisher::compare(const std::string& id,
                                const catalog::Service& service) {
  auto& known = published_[id];
  catalog::Change change;
  if (auto bytes = service.definition().SerializeAsString();
      std::exchange(known.definition, bytes) != bytes)
    *change.mutable_definition() = service.definition();
  auto before = std::exchange(known.states, {});
  for (const auto& one : service.instances()) {
    auto old = before.extract(one.id());
    auto state = one.SerializeAsString();
    // A new definition may have moved the ports of all instances.
    if (change.has_definition() || old.empty() || old.mapped() != state)
      *change.add_instances() = one;
    known.states.emplace_hint(known.states.end(), one.id(), std::move(state));
  }
  for (const auto& entry : before)
    change.add_ended_instances(entry.first);
  if (is_active_ && change.ByteSizeLong() > 0)
    known.sequence = emit(id, std::move(change));
}

uint64_t catalog_publisher::emit(const std::string& id,
                                 catalog::Change change) {
  change.set_id(id);
  change.set_sequence(++sequence_);
  context_.commits.publish({std::string{catalog_event_type}, to_json(change)});
  return sequence_;
}

catalog::Snapshot catalog_publisher::snapshot() {
  catalog::Snapshot all;
  for_each_catalog_entry(context_.table, [&](catalog::Service entry) {
    compare(entry.definition().id(), entry);
    *all.add_services() = std::move(entry);
  });
  if (tenants_.ByteSizeLong() > 0)
    *all.mutable_tenants() = tenants_;
  all.set_generation(context_.table.groups.at("/").restore().generation());
  is_active_ = true;
  all.set_sequence(sequence_);
  return all;
}

uint64_t catalog_publisher::sequence_of(const std::string& id) const {
  auto found = published_.find(id);
  return found != published_.end() ? found->second.sequence : 0;
}

} // namespace agora::service
