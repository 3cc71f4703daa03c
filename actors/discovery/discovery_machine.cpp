// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_machine.hpp"

#include "runtime/contract/traffic_counts.hpp"
#include "runtime/http/http_message.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

/// Each has two threads.
constexpr size_t sources_limit = 2'000;
/// Of one top-level tenant.
constexpr size_t tenant_sources_limit = 500;

/// A tenant's scheduler has no say in who owns its services.
void set_owner(source_update& update, const std::string& role) {
  auto set = [&](catalog::Definition& definition) {
    definition.clear_owner();
    definition.set_tenant(role);
  };
  if (update.snapshot)
    for (auto& service : *update.snapshot->mutable_services())
      set(*service.mutable_definition());
  for (auto& change : update.changes)
    if (change.has_definition())
      set(*change.mutable_definition());
}

/// Marks the instances that fail their checks, or have lost their address.
service_ptr with_marks(service_ptr service, const check_table& checks,
                       const address_table& addresses) {
  if (!service)
    return service;
  auto name = name_of(*service);
  auto is_outdated = [&](const catalog::Instance& one) {
    return one.is_silent() != checks.is_silent(name, one.id())
           || one.is_displaced() != addresses.is_displaced(one);
  };
  if (std::ranges::none_of(service->instances(), is_outdated))
    return service;
  auto marked = std::make_shared<catalog::Service>(*service);
  for (auto& one : *marked->mutable_instances()) {
    if (!is_outdated(one))
      continue;
    one.set_is_silent(checks.is_silent(name, one.id()));
    one.set_is_displaced(addresses.is_displaced(one));
  }
  return marked;
}

} // namespace

discovery_machine::discovery_machine(
  settings given, const std::vector<catalog::StoredPool>& stored,
  steady_time now)
  : url_(std::move(given.url)),
    catalog_(std::move(given.epoch)),
    routes_(std::move(given.routing)),
    sources_(given.sources),
    has_catalog_(!stored.empty()) {
  for (auto& source : sources_) {
    source.number = next_source_++;
    source.heard_at = now;
  }
  for (auto& kind : given.output_kinds)
    outputs_.push_back({std::move(kind)});
  for (const auto& record : stored) {
    for (const auto& service : record.services())
      listed_.put(service);
    routes_.restore(record);
  }
  distribute(std::nullopt);
}

source_state* discovery_machine::find_source(size_t number) {
  auto found
    = std::ranges::lower_bound(sources_, number, {}, &source_state::number);
  return found != sources_.end() && found->number == number ? &*found : nullptr;
}

void discovery_machine::set_tenants(size_t root,
                                    const catalog::Tenants& tenants,
                                    steady_time now, bool keeps_others) {
  std::map<std::string, std::string> urls;
  std::map<std::string, std::string> roles;
  std::map<std::string, size_t> counts;
  for (const auto& one : tenants.items()) {
    if (!is_framework_name(one.framework())
        || ++counts[top_tenant(role_of(one))] > tenant_sources_limit)
      continue;
    urls.emplace(one.framework(), is_http_url(one.url()) ? one.url() : "");
    roles.emplace(one.framework(), role_of(one));
  }
  std::erase_if(sources_, [&](const source_state& one) {
    if (one.root != root || urls.contains(one.framework))
      return false;
    if (keeps_others) {
      roles.emplace(one.framework, one.role);
      return false;
    }
    catalog::Snapshot nothing;
    nothing.set_framework(one.framework);
    listed_.replace(std::move(nothing));
    return true;
  });
  for (auto& one : sources_)
    if (auto named = urls.extract(one.framework); named && one.root == root) {
      one.announced_url = std::move(named.mapped());
      one.role = roles.at(one.framework);
    }
  for (const auto& [name, url] : urls) {
    if (sources_.size() >= sources_limit)
      break;
    auto& added = sources_.emplace_back();
    added.number = next_source_++;
    added.root = root;
    added.announced_url = url;
    added.framework = name;
    added.role = roles.at(name);
    // A tenant that has never run has no services to wait for.
    added.was_tried = url.empty();
    added.heard_at = now;
  }
  for (const auto& one : sources_)
    if (one.root != root)
      roles.erase(one.framework);
  if (verifiers_.contains(root))
    verifiers_.at(root).set_tenants(std::move(roles));
  findings_version_.reset();
}

void discovery_machine::forget_unknown_frameworks() {
  std::set<std::string> known;
  for (const auto& one : sources_)
    known.insert(one.framework);
  knows_all_frameworks_ = !known.contains("");
  if (!knows_all_frameworks_)
    return;
  listed_.keep_only(known);
  routes_.keep_roots(known);
}

void discovery_machine::take_facts(const source_state& source,
                                   const source_update& update) {
  auto root = source.root.value_or(source.number);
  auto has_facts
    = !source.root && update.snapshot && update.snapshot->has_facts();
  if (has_facts && verifiers_.try_emplace(root, source.framework).second) {
    listed_.mark_all_changed();
    for (const auto& one : sources_)
      if (one.root == root)
        verifiers_.at(root).set_live(one.framework, one.is_live,
                                     update.received);
  }
  // A scheduler of the root that runs without TLS has taken over.
  if (!source.root && update.snapshot && !has_facts
      && verifiers_.erase(root) > 0)
    listed_.mark_all_changed();
  if (!verifiers_.contains(root))
    return;
  auto& verifier = verifiers_.at(root);
  verifier.set_live(source.framework, update.is_live, update.received);
  if (has_facts)
    verifier.take_facts(update.snapshot->facts());
  for (const auto& change : update.changes)
    if (change.has_facts() && !source.root)
      verifier.take_facts(change.facts());
}

status discovery_machine::take_update(source_update update) {
  auto* source = find_source(update.source);
  // Of a tenant that was removed.
  if (source == nullptr)
    return {};
  source->was_tried = true;
  source->url = update.url;
  if (source->root)
    set_owner(update, source->role);
  std::optional<catalog::Tenants> tenants;
  if (update.snapshot) {
    const auto& name = update.snapshot->framework();
    for (const auto& other : sources_)
      if (&other != source && other.framework == name)
        return fail(errc::conflict,
                    update.url + " and " + other.url
                      + " are both the framework " + name
                      + "; name its schedulers in one --services");
    if (std::exchange(source->framework, name) != name)
      verifiers_.erase(source->number);
  }
  take_facts(*source, update);
  if (update.snapshot) {
    source->position = {update.snapshot->epoch(), update.snapshot->sequence()};
    tenants = update.snapshot->tenants();
    listed_.replace(std::move(*update.snapshot), source->root.has_value());
    findings_version_.reset();
  }
  auto is_live = update.is_live && !source->framework.empty();
  // A release waits until its position is applied, also if no pool changes.
  if (std::exchange(source->is_live, is_live) != is_live || update.snapshot
      || !update.changes.empty())
    wake_outputs();
  if (update.is_live)
    source->heard_at = update.received;
  auto was_oversized = listed_.oversized().contains(source->framework);
  for (const auto& change : update.changes) {
    if (change.has_tenants())
      tenants = change.tenants();
    else
      listed_.apply(source->framework, change);
    source->position.sequence = change.sequence();
  }
  if (!was_oversized && listed_.oversized().contains(source->framework))
    findings_version_.reset();
  if (tenants && !source->root) {
    routes_.put_root(source->framework, *tenants);
    set_tenants(update.source, *tenants, update.received, false);
    forget_unknown_frameworks();
  }
  has_catalog_
    = has_catalog_
      || (std::ranges::all_of(sources_, &source_state::was_tried)
          && std::ranges::any_of(sources_, [](const source_state& one) {
               return !one.framework.empty();
             }));
  // At a first start, all frameworks make their claims together.
  if (has_catalog_)
    distribute(update.received);
  return {};
}

const root_identity* discovery_machine::absent_root(size_t source) const {
  auto found = verifiers_.find(source);
  return found != verifiers_.end() ? found->second.absent_root() : nullptr;
}

void discovery_machine::take_master_update(const master_update& update,
                                           steady_time now) {
  if (absent_root(update.root) == nullptr)
    return;
  verifiers_.at(update.root)
    .take_master_facts(update.facts, !update.is_lost, now);
  if (update.tenants)
    set_tenants(update.root, *update.tenants, now, true);
  if (has_catalog_)
    distribute(now);
}

std::vector<probe> discovery_machine::take_probes(steady_time now) {
  auto probes = checks_.take_probes(now);
  for (auto& one : reaches_.take_probes(now))
    probes.push_back(std::move(one));
  return probes;
}

void discovery_machine::take_probe_results(
  const std::vector<probe_result>& results, steady_time now) {
  for (const auto& one : results) {
    checks_.take_result(one);
    reaches_.take_result(one, now);
  }
  if (!results.empty())
    distribute(now);
}

service_ptr discovery_machine::verified(const std::string& name) {
  auto service = listed_.find(name);
  for (auto& [source, verifier] : verifiers_)
    if (verifier.covers(name))
      return verifier.verify(name, service, catalog_.find(name));
  return service;
}

/// Forgets the unlisted instances that have ended, or that were not verified.
service_ptr discovery_machine::without_ended(const std::string& name,
                                             service_ptr service) {
  if (!service)
    return service;
  std::set<std::string_view> alive;
  for (const auto& one : service->instances())
    if (one.is_unlisted() && !checks_.has_ended(name, one.id()))
      alive.insert(one.id());
  auto listed = listed_.find(name);
  for (const auto& one : listed->instances())
    if (one.is_unlisted() && !alive.contains(one.id()))
      listed_.forget(name, one.id());
  if (listed != listed_.find(name)) {
    service = verified(name);
    checks_.put(name, service);
  }
  return service;
}

void discovery_machine::note_drains(const std::string& name) {
  draining_.erase(name);
  held_.erase(name);
  auto service = catalog_.find(name);
  if (!service)
    return;
  std::set<std::string> held;
  for (const auto& one : service->instances())
    if (one.is_held())
      held.insert(one.id());
  // A drain also waits for the report of an instance that was never routed.
  for (const auto& one : listed_.find(name)->instances())
    if (one.state() == catalog::Instance::DRAINING)
      (held.contains(one.id()) ? held_ : draining_)[name].push_back(one.id());
  if (draining_.contains(name))
    wake_outputs();
}

/// Brings `catalog_` up to date, and returns the services that changed in it.
std::set<std::string> discovery_machine::take_checked_changes() {
  auto names = listed_.take_changed();
  for (auto& entry : verifiers_)
    names.merge(entry.second.take_outdated());
  std::map<std::string, service_ptr> changed;
  for (const auto& name : names) {
    checks_.put(name, changed[name] = verified(name));
    addresses_.put(name, changed[name]);
  }
  names = checks_.take_changed();
  names.merge(addresses_.take_changed());
  for (const auto& name : names)
    changed.try_emplace(name, catalog_.find(name));
  for (const auto& [name, service] : changed) {
    catalog_.mirror(
      name, with_marks(without_ended(name, service), checks_, addresses_));
    note_drains(name);
  }
  return catalog_.take_changed();
}

void discovery_machine::distribute(std::optional<steady_time> received) {
  auto names = take_checked_changes();
  for (const auto& name : names)
    routes_.put(name, catalog_.find(name));
  for (const auto& [name, changed] : routes_.take_changes()) {
    names.merge(routes_.members_of(name));
    for (auto& output : outputs_) {
      output.pending[name] = changed;
      if (!output.pending_since)
        output.pending_since = received;
    }
  }
  if (std::ranges::any_of(outputs_, is_proxy_kind, &output_state::kind))
    for (const auto& name : names)
      reaches_.put(name, catalog_.find(name), routes_.routed_ports(name));
}

} // namespace agora::discovery
