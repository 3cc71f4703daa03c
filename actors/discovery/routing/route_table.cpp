// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/route_table.hpp"

#include "runtime/base/text_file.hpp"

#include <spdlog/fmt/fmt.h>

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

std::string backend_name(const std::string& pool_name, int index) {
  return pool_name + ":" + std::to_string(index);
}

std::string pattern_text(match_kind kind, const std::string& text) {
  return fmt::format(
    "{}{}{}", kind == match_kind::suffix || kind == match_kind::word ? "*" : "",
    text, kind == match_kind::prefix || kind == match_kind::word ? "*" : "");
}

std::string match_claim(const request_match& match) {
  auto host = "host " + pattern_text(match.host_kind, match.host);
  // The path "/" is every path, and case must not be a way around a claim.
  auto path = "path " + ascii_lower(pattern_text(match.path_kind, match.path));
  if (match.host_kind == match_kind::any)
    return path;
  return match.path_kind == match_kind::any || path == "path /*"
           ? host
           : host + " with " + path;
}

std::string port_claim(uint16_t port) {
  return "port " + std::to_string(port);
}

/// By the label that sets each.
claims settings_by_label(const backend_settings& of) {
  return {{"MODE", of.is_http ? "http" : "tcp"},
          {"BALANCE", of.balance},
          {"STICKY", fmt::to_string(of.sticky)},
          {"SSL_CERT", of.certificate},
          {"REDIRECT_TO_HTTPS", fmt::to_string(of.redirects_to_https)},
          {"USE_HSTS", fmt::to_string(of.hsts)},
          {"HTTP_BACKEND_PROXYPASS_PATH", of.stripped_path},
          {"BACKEND_NETWORK_ALLOWED_ACL", join_words(of.allowed_networks)},
          {"BIND_ADDR", of.bind_address}};
}

std::string conflict_text(const std::string& key, const std::string& rival) {
  return key
         + (key.starts_with("HAPROXY_") ? " differs from that of "
                                        : " belongs to ")
         + rival;
}

struct wanted_claims {
  /// An app is left out unless it gets all of these.
  claims required;
  claims all;
  /// A claim that two of its own ports make.
  std::string doubled;
};

wanted_claims claims_of(const catalog::Service& service,
                        const app_routes& routes,
                        const std::string& pool_name) {
  wanted_claims wanted;
  auto add = [&](const std::string& key, const std::string& terms) {
    if (wanted.all.emplace(key, terms).first->second != terms)
      wanted.doubled = key;
  };
  for (const auto& [index, port] : routes.ports) {
    auto name = backend_name(pool_name, index);
    for (const auto& match : port.routing.matches) {
      add(match_claim(match), name);
      // Apps of one framework may share a host name by path.
      if (match.host_kind != match_kind::any)
        add("any path of host " + pattern_text(match.host_kind, match.host),
            service.framework() + service.definition().owner());
    }
    if (!routes.deployment_group.empty())
      for (const auto& [label, value] :
           settings_by_label(port.routing.settings))
        add(fmt::format("HAPROXY_{}_{} in group {}/{}", index, label,
                        service.framework(), routes.deployment_group),
            value);
  }
  wanted.required = wanted.all;
  for (const auto& [index, port] : routes.ports)
    for (auto number : port.routing.ports)
      add(port_claim(number), backend_name(pool_name, index));
  return wanted;
}

void add_servers(const catalog::Service& service, int index, uint32_t weight,
                 bool has_alternative, backend& into) {
  for (const auto& one : service.instances())
    if (is_routed(one, has_alternative) && !one.address().empty()
        && index < one.ports_size() && one.ports(index) > 0
        && one.ports(index) <= UINT16_MAX)
      into.servers[server_name(one.id())]
        = {one.address(), static_cast<uint16_t>(one.ports(index)), weight,
           into.routing.settings.is_http && one.agent_port() != 0};
}

/// What keeps instances from being routed, with the first host of each cause.
std::vector<std::string> instance_notes(const catalog::Service& service) {
  const auto& all = service.instances();
  std::vector<std::string> notes;
  if (auto one
      = std::ranges::find(all, std::string{}, &catalog::Instance::address);
      one != all.end())
    notes.push_back("it cannot resolve the agent's name "
                    + quoted_excerpt(one->host()));
  if (auto one = std::ranges::find_if(all, &catalog::Instance::is_silent);
      one != all.end())
    notes.push_back("an instance on " + quoted_excerpt(one->host())
                    + " does not answer");
  if (auto one = std::ranges::find_if(all, &catalog::Instance::is_unlisted);
      one != all.end())
    notes.push_back(
      "an instance on " + quoted_excerpt(one->host())
      + " is unknown since the restore, and is routed while it answers");
  return notes;
}

} // namespace

void route_table::restore(const catalog::StoredPool& stored) {
  for (const auto& claim : stored.claims())
    if (claims_.rival(claim.holder(), claim.key(), claim.terms()) == nullptr)
      claims_.take(claim.holder(), claim.key(), claim.terms());
  for (const auto& definition : stored.last_valid())
    for (const auto& service : stored.services())
      if (service.definition().id() == definition.id())
        apps_[service.framework() + definition.id()].last_valid = definition;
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
  if (!service) {
    has_released_ |= claims_.release(name);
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
      && instance_notes(*before) == instance_notes(*which.service))
    return;
  which.was_holder = !claims_.held_by(name).empty();
  read_definition(which);
  move_to_pool(name, which,
               pool_name_of(*which.service, which.wanted
                                              ? which.wanted->deployment_group
                                              : ""));
  // An app that is left out for a label keeps its claims until it is corrected.
  if (which.wanted)
    has_released_ |= claims_.release(
      name, claims_of(*which.service, *which.wanted, which.pool_name).all);
  redefined_.insert(name);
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
  which.was_holder = false;
  waiting_.erase(name);
  changed_pools_.insert(which.pool_name);
  if (!which.wanted)
    return set_findings(name, {{Finding::LEFT_OUT, which.label_error}});
  auto found = grant(name, which);
  if (!found.empty())
    waiting_.insert(name);
  if (!which.label_error.empty())
    found.push_back(
      {which.granted.empty() ? Finding::LEFT_OUT : Finding::NOTE,
       which.label_error + "; its previous labels stay in force"});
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
  set_findings(name, std::move(found));
}

std::vector<pool_finding> route_table::grant(const std::string& name,
                                             app& which) {
  auto wanted = claims_of(*which.service, *which.wanted, which.pool_name);
  if (!wanted.doubled.empty())
    return {{Finding::LEFT_OUT, "two of its ports ask for " + wanted.doubled}};
  for (const auto& [key, terms] : wanted.required)
    if (const auto* rival = claims_.rival(name, key, terms))
      return {{Finding::LEFT_OUT, conflict_text(key, *rival)}};
  std::vector<pool_finding> found;
  for (const auto& [key, terms] : wanted.all) {
    if (const auto* rival = claims_.rival(name, key, terms))
      found.push_back({Finding::NOTE, conflict_text(key, *rival)});
    else
      claims_.take(name, key, terms);
  }
  for (const auto& [index, port] : which.wanted->ports) {
    auto backend = backend_name(which.pool_name, index);
    auto kept = port;
    std::erase_if(kept.routing.ports, [&](uint16_t number) {
      return claims_.rival(name, port_claim(number), backend) != nullptr;
    });
    if (!kept.routing.ports.empty() || !kept.routing.matches.empty())
      which.granted[backend] = {index, std::move(kept)};
  }
  for (auto& one : found)
    one.kind = which.granted.empty() ? Finding::LEFT_OUT : Finding::NOTE;
  return found;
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
      into.routing.settings = port.routing.settings;
      into.routing.ports.insert(port.routing.ports.begin(),
                                port.routing.ports.end());
      for (const auto& match : port.routing.matches)
        if (std::ranges::count(into.routing.matches, match) == 0)
          into.routing.matches.push_back(match);
      add_servers(*which.service, index, port.weight,
                  answering.contains(backend), into);
    }
  }
  return built->members.empty() ? nullptr : built;
}

pool_changes route_table::take_changes() {
  admit_waiting();
  pool_changes changes;
  for (const auto& name : std::exchange(changed_pools_, {}))
    if (!name.empty())
      changes.emplace(name, build_pool(name));
  return changes;
}

} // namespace agora::discovery
