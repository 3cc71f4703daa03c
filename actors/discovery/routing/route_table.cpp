// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/route_table.hpp"

#include "actors/discovery/routing/instance_notes.hpp"
#include "actors/discovery/routing/server_weights.hpp"
#include "actors/discovery/sleeper_table.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

using catalog::Finding;

/// App ids have no '_', so no two apps or groups get the same name.
std::string pool_name_of(const catalog::Service& service,
                         const std::string& deployment_group) {
  auto name = service.definition().id().substr(1);
  std::ranges::replace(name, '/', '_');
  return service.framework() + ":"
         + (deployment_group.empty() ? name : "_" + deployment_group);
}

/// @returns whether the route had a match for exactly this host.
bool drop_host(route& from, const std::string& host) {
  return std::erase_if(
           from.matches,
           [&](const request_match& match) {
             return !host.empty() && match.host_kind == match_kind::exact
                    && parse_name(shared_name::type::host, match.host).text
                         == host;
           })
         > 0;
}

} // namespace

void route_table::restore(const catalog::StoredPool& stored) {
  for (const auto& root : stored.roots())
    put_root(root.first, root.second);
  for (const auto& claim : stored.claims())
    if (claims_.rival(claim.holder(), claim.key(), claim.terms()) == nullptr)
      claims_.take(claim.holder(), claim.key(), claim.terms());
  for (const auto& definition : stored.last_valid())
    for (const auto& service : stored.services())
      if (service.definition().id() == definition.id())
        apps_[service.framework() + definition.id()].last_valid = definition;
}

void route_table::put_root(const std::string& root, catalog::Tenants said) {
  if (!owners_.put_root(root, std::move(said)))
    return;
  roots_have_changed_ = true;
  review_tenants();
}

void route_table::keep_roots(const std::set<std::string>& roots) {
  std::vector<std::string> others;
  for (const auto& entry : owners_.granted().roots())
    if (!roots.contains(entry.first))
      others.push_back(entry.first);
  for (const auto& root : others)
    put_root(root, {});
}

void route_table::set_certificates(const certificate_names& files) {
  owners_.set_certificates(files);
  review_tenants();
}

void route_table::set_cluster_name(const std::string& host) {
  if (std::exchange(cluster_name_, host) == host)
    return;
  for (const auto& [name, which] : apps_)
    if (which.service)
      redefined_.insert(name);
}

void route_table::review_tenants(const std::string& role) {
  for (auto& [name, which] : apps_)
    if (which.service && !owners_.granted().tenant_of(*which.service).empty()
        && is_within_role(which.tenant, role))
      review_claims(name, which);
}

/// Takes away what is granted to others, and has the app admitted again.
void route_table::review_claims(const std::string& name, app& which) {
  which.tenant = owners_.granted().tenant_of(*which.service);
  auto kept = claims_.held_by(name);
  std::erase_if(kept, [&](const auto& claim) {
    auto claimed = claimed_name(claim.first);
    return claimed && owners_.is_reserved(which.tenant, *claimed);
  });
  // It may have taken a sibling's port before their parent was heard.
  std::erase_if(kept, [&](const auto& claim) {
    auto port = claimed_port(claim.first);
    return port != 0 && nested_.is_anothers(which.tenant, port);
  });
  has_released_ |= claims_.release(name, kept);
  owners_.put(name, which.tenant, kept);
  redefined_.insert(name);
}

void route_table::read_definition(app& which) const {
  const auto& definition = which.service->definition();
  which.wanted = read_routes(definition, options_);
  which.label_error = which.wanted ? "" : text_of(which.wanted.error());
  if (which.wanted)
    which.last_valid = definition;
  else if (which.last_valid && may_stand_in(*which.last_valid, definition))
    which.wanted = read_routes(*which.last_valid, options_);
}

void route_table::put(const std::string& name, service_ptr service) {
  auto& which = apps_[name];
  changed_pools_.insert(which.pool_name);
  if (nested_.put(name, which.service, service))
    changed_parents_.insert(
      (service ? service : which.service)->definition().tenant());
  if (!service) {
    has_released_ |= claims_.release(name);
    owners_.put(name, {}, {});
    move_to_pool(name, which, {});
    set_findings(name, {});
    redefined_.erase(name);
    waiting_.erase(name);
    apps_.erase(name);
    return;
  }
  auto before = std::exchange(which.service, std::move(service));
  const auto& definition = which.service->definition();
  if (before
      && before->definition().SerializeAsString()
           == definition.SerializeAsString()
      && before->refused_host() == which.service->refused_host()
      && instance_notes(*before) == instance_notes(*which.service))
    return;
  which.was_holder = !claims_.held_by(name).empty();
  // Another app's upgrade may wait for a name that this one will give up.
  has_released_ |= definition.has_next();
  read_definition(which);
  move_to_pool(name, which,
               pool_name_of(*which.service, which.wanted
                                              ? which.wanted->deployment_group
                                              : ""));
  // An app that is left out for a label keeps its claims until it is corrected.
  if (which.wanted)
    has_released_ |= claims_.release(
      name, claims_of(*which.service, *which.wanted, which.pool_name).all);
  review_claims(name, which);
}

void route_table::move_to_pool(const std::string& name, app& which,
                               std::string pool_name) {
  if (which.pool_name == pool_name)
    return;
  ++findings_version_;
  auto& before = members_[which.pool_name];
  before.erase(name);
  if (before.empty())
    members_.erase(which.pool_name);
  which.pool_name = std::move(pool_name);
  if (!which.pool_name.empty())
    members_[which.pool_name].insert(name);
}

void route_table::admit_waiting() {
  for (const auto& role : std::exchange(changed_parents_, {}))
    review_tenants(role);
  auto names = std::exchange(redefined_, {});
  if (std::exchange(has_released_, false))
    names.merge(waiting_);
  std::set<std::tuple<bool, int64_t, std::string>> in_order;
  for (const auto& name : names) {
    const auto& which = apps_.at(name);
    in_order.emplace(!which.was_holder,
                     which.service->definition().claimed_at(), name);
  }
  for (const auto& [is_new, claimed_at, name] : in_order)
    admit(name, apps_.at(name));
}

void route_table::admit(const std::string& name, app& which) {
  which.granted.clear();
  which.was_holder = which.is_refused = which.is_disputed = false;
  waiting_.erase(name);
  changed_pools_.insert(which.pool_name);
  if (!which.wanted)
    return set_findings(name, {{Finding::LEFT_OUT, which.label_error}});
  auto found = grant(name, which);
  if (auto obstacle = next_obstacle(name, which))
    found.push_back(std::move(*obstacle));
  if (!found.empty())
    waiting_.insert(name);
  if (!which.label_error.empty())
    found.push_back({which.granted.empty() ? Finding::LEFT_OUT : Finding::NOTE,
                     which.label_error + "; its previous labels stay in force",
                     -1, codes::route_refused});
  for (int i = 0; i < which.service->definition().ports_size(); ++i)
    if (!which.granted.empty()
        && !which.granted.contains(backend_name(which.pool_name, i)))
      found.push_back({Finding::LEFT_OUT, {}, i});
  for (const auto& note : which.wanted->notes)
    found.push_back({Finding::NOTE, note});
  if (!which.granted.empty())
    for (auto& note : instance_notes(*which.service))
      found.push_back({Finding::NOTE, std::move(note)});
  if (which.wanted->ports.empty() && which.wanted->has_other_group)
    found = {{Finding::OTHER_GROUP, "its HAPROXY_GROUP is not one of "
                                      + join_words(options_.groups, ", ")}};
  else if (which.wanted->ports.empty()
           && !which.service->definition().ports().empty())
    found.push_back({Finding::LEFT_OUT, "none of its ports is balanced"});
  if (which.service->has_refused_host())
    found.push_back({Finding::NOTE,
                     "an instance on "
                       + quoted_excerpt(which.service->refused_host())
                       + " is not routed as listed, because the masters have "
                         "reported no task of it with that host and port, or "
                         "that address to itself",
                     -1, codes::not_routed});
  set_findings(name, std::move(found));
}

/// Why another app keeps `name` from a claim; empty if none does.
std::string route_table::conflict(const std::string& name,
                                  const std::string& key,
                                  const std::string& terms) const {
  const auto* rival = claims_.rival(name, key, terms);
  if (rival == nullptr)
    return {};
  auto other = apps_.find(*rival);
  auto is_visible
    = other != apps_.end()
      && is_within_role(other->second.tenant, apps_.at(name).tenant);
  return key
         + (key.starts_with("HAPROXY_") ? " differs from that of "
                                        : " belongs to ")
         + (is_visible ? *rival : "another tenant");
}

/// @param dispute Gets an objection to a name that the tenant holds already.
/// @returns why the app is left out; empty if it is not.
std::string route_table::find_obstacle(const std::string& name,
                                       const wanted_claims& wanted,
                                       std::string& dispute) const {
  const auto& tenant = apps_.at(name).tenant;
  if (!owners_.has_room(name, tenant, wanted.required))
    return "its top-level tenant would have more than "
           + std::to_string(owner_table::routes_limit) + " routes";
  std::set<shared_name> seen;
  for (const auto& [key, terms] : wanted.required) {
    if (auto claimed = claimed_name(key);
        claimed && seen.insert(*claimed).second) {
      auto why = owners_.objection(tenant, *claimed);
      if (!why.empty() && !owners_.holds(tenant, *claimed))
        return why;
      if (!why.empty())
        dispute = std::move(why);
    }
    if (auto why = conflict(name, key, terms); !why.empty())
      return why;
  }
  return {};
}

/// Unset without an upgrade, or if that has a bad label.
std::optional<wanted_claims> route_table::next_claims(const app& which) const {
  if (!which.service || !which.service->definition().has_next())
    return std::nullopt;
  auto routes = read_routes(which.service->definition().next(), options_);
  if (!routes)
    return std::nullopt;
  return claims_of(*which.service, *routes,
                   pool_name_of(*which.service, routes->deployment_group));
}

/// Why the end of its upgrade would cost the app its routes; unset if not. The
/// finding has a port, so it is not shown as a note about the present routes.
std::optional<pool_finding> route_table::next_obstacle(const std::string& name,
                                                       const app& which) const {
  auto wanted = which.granted.empty() ? std::nullopt : next_claims(which);
  if (!wanted)
    return std::nullopt;
  std::string delay;
  std::erase_if(wanted->required, [&](const auto& claim) {
    const auto* rival = claims_.rival(name, claim.first, claim.second);
    auto other = rival != nullptr ? apps_.find(*rival) : apps_.end();
    auto later
      = other != apps_.end() ? next_claims(other->second) : std::nullopt;
    if (!later
        || (later->required.contains(claim.first)
            && later->required.at(claim.first) != claim.second))
      return false;
    // Apps that swap their domains would otherwise wait for each other.
    if (std::ranges::none_of(later->required, [&](const auto& next) {
          return claims_.rival(*rival, next.first, next.second) != nullptr;
        }))
      delay = conflict(name, claim.first, claim.second);
    return true;
  });
  std::string dispute;
  if (auto why = find_obstacle(name, *wanted, dispute); !why.empty())
    return pool_finding{Finding::NOTE, why, 0, codes::next_refused};
  if (!delay.empty())
    return pool_finding{Finding::NOTE, delay, 0, codes::domain_taken};
  return std::nullopt;
}

std::set<int> route_table::routed_ports(const std::string& name) const {
  std::set<int> ports;
  if (auto found = apps_.find(name); found != apps_.end())
    for (const auto& entry : found->second.granted)
      ports.insert(entry.second.first);
  return ports;
}

bool route_table::may_use_port(const std::string& name,
                               const std::string& claim) const {
  const auto& tenant = apps_.at(name).tenant;
  auto port = claimed_port(claim);
  return claims_.held_by(name).contains(claim)
         || (owners_.granted().has_port(tenant, port)
             && !nested_.is_outside(tenant, port)
             && !nested_.is_anothers(tenant, port));
}

std::vector<pool_finding> route_table::grant(const std::string& name,
                                             app& which) {
  auto wanted = claims_of(*which.service, *which.wanted, which.pool_name);
  if (!wanted.doubled.empty())
    return {{Finding::LEFT_OUT, "two of its ports ask for " + wanted.doubled}};
  std::string dispute;
  if (auto why = find_obstacle(name, wanted, dispute); !why.empty()) {
    which.is_refused = true;
    return {{Finding::LEFT_OUT, why}};
  }
  for (const auto& [key, terms] : wanted.required)
    claims_.take(name, key, terms);
  owners_.put(name, which.tenant, claims_.held_by(name));
  std::vector<pool_finding> found;
  for (const auto& [index, port] : which.wanted->ports) {
    auto backend = backend_name(which.pool_name, index);
    auto kept = port;
    for (auto is_udp : {false, true})
      std::erase_if(
        is_udp ? kept.routing.udp_ports : kept.routing.ports, [&](auto number) {
          auto key = port_claim(number, is_udp);
          auto why = may_use_port(name, key)
                       ? conflict(name, key, backend)
                       : key + " is not one of its tenant's service ports";
          auto is_local
            = !is_udp && kept.routing.loopback_ports.contains(number);
          // The machine's programs trust what answers on its loopback.
          if (is_local && !which.tenant.empty())
            why = key + " is on loopback, which is not for tenants";
          else if (wanted.all.at(key) != backend)
            why = "two of its ports ask for " + key;
          if (why.empty())
            claims_.take(name, key, backend);
          else
            found.push_back(
              {Finding::NOTE, why, -1, is_local ? "" : codes::port_refused});
          if (is_local && !why.empty())
            kept.routing.loopback_ports.erase(number);
          return !why.empty();
        });
    if (drop_host(kept.routing, cluster_name_))
      found.push_back({Finding::NOTE,
                       "host " + cluster_name_ + " is the cluster's name", -1,
                       codes::route_refused});
    if (kept.routing.is_reachable())
      which.granted[backend] = {index, std::move(kept)};
  }
  for (auto& one : found)
    one.kind = which.granted.empty() ? Finding::LEFT_OUT : Finding::NOTE;
  which.is_refused = !found.empty();
  which.is_disputed = !dispute.empty();
  if (which.is_disputed)
    found.push_back(
      {Finding::NOTE, dispute
                        + "; it stays because it was in use before, but a new "
                          "balancer may leave it out"});
  return found;
}

size_t route_table::refused() const {
  return std::ranges::count_if(findings_, [this](const auto& entry) {
    const auto& which = apps_.at(entry.first);
    return which.is_refused || which.service->has_refused_host();
  });
}

bool route_table::is_left_out(const std::string& name) const {
  auto found = apps_.find(name);
  return found != apps_.end() && found->second.is_refused
         && found->second.granted.empty();
}

size_t route_table::disputed() const {
  return std::ranges::count_if(waiting_, [this](const std::string& name) {
    return apps_.at(name).is_disputed;
  });
}

void route_table::set_findings(const std::string& name,
                               std::vector<pool_finding> found) {
  auto& known = findings_[name];
  findings_version_ += known != found ? 1 : 0;
  known = std::move(found);
  if (known.empty())
    findings_.erase(name);
}

std::set<std::string>
route_table::members_of(const std::string& pool_name) const {
  auto found = members_.find(pool_name);
  return found != members_.end() ? found->second : std::set<std::string>{};
}

pool_ptr route_table::build_pool(const std::string& pool_name) const {
  std::set<std::string> answering;
  for (const auto& name : members_of(pool_name))
    if (const auto& which = apps_.at(name);
        has_answering_instance(*which.service))
      for (const auto& [backend, granted] : which.granted)
        if (granted.second.weight > 0)
          answering.insert(backend);
  auto built = std::make_shared<pool>();
  for (const auto& name : members_of(pool_name)) {
    const auto& which = apps_.at(name);
    built->framework = which.service->framework();
    built->tenant = which.tenant;
    built->members.push_back(which.service);
    if (which.last_valid && !which.label_error.empty())
      *built->decisions.add_last_valid() = *which.last_valid;
    for (const auto& [key, terms] : claims_.held_by(name)) {
      auto& claim = *built->decisions.add_claims();
      claim.set_holder(name);
      claim.set_key(key);
      claim.set_terms(terms);
    }
    for (const auto& [backend, granted] : which.granted) {
      const auto& [index, port] = granted;
      auto& into = built->backends[backend];
      into.routing.merge(port.routing);
      into.routing.settings.tenant = tenant_token(which.tenant);
      add_sleep(which.service->definition(), index, into);
      add_servers(*which.service,
                  {index, port.weight, answering.contains(backend),
                   members_.at(pool_name).size() == 1},
                  into);
    }
  }
  balance_by_weight(*built);
  return built->members.empty() ? nullptr : built;
}

void route_table::add_owners_pool(pool_changes& changes) {
  auto zones = owners_.take_zones();
  if (!zones
      || (!std::exchange(roots_have_changed_, false) && *zones == zones_))
    return;
  auto built = std::make_shared<pool>();
  built->zones = zones_ = std::move(*zones);
  for (const auto& [root, said] : owners_.granted().roots())
    (*built->decisions.mutable_roots())[root] = said;
  changes[owners_pool] = std::move(built);
}

pool_changes route_table::take_changes() {
  admit_waiting();
  pool_changes changes;
  for (const auto& name : std::exchange(changed_pools_, {}))
    if (!name.empty())
      changes.emplace(name, build_pool(name));
  add_owners_pool(changes);
  return changes;
}

} // namespace agora::discovery
