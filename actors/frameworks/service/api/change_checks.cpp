// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/change_checks.hpp"

#include "actors/frameworks/definition/launch/launch_sample.hpp"
#include "actors/frameworks/kit/placement/demand_codec.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/placement/launch_request.hpp"

namespace agora::service {

namespace {

bool will_name_something(const service_change& change,
                         const service_table& table, const std::string& id) {
  if (auto named = change.services.find(id); named != change.services.end())
    return named->second.has_value();
  auto below = entries_below(change.services, id);
  return table.target_of(id) != nullptr || table.groups.contains(id)
         || change.groups.contains(id) || below.begin() != below.end();
}

/// Each host, with what lets two apps share it: paths and balancers' groups.
std::set<std::pair<std::string, std::string>> host_claims(const Spec* spec) {
  std::set<std::pair<std::string, std::string>> claims;
  if (spec == nullptr
      || spec->app().labels().contains("HAPROXY_DEPLOYMENT_GROUP"))
    return claims;
  const auto& app = spec->app();
  auto group = app.labels().find("HAPROXY_GROUP");
  for (int i = 0; i < app.port_definitions_size(); ++i)
    for (const auto& host : domains_of(app, i))
      claims.emplace(host,
                     app.http().prefix() + port_label(app, i, "PATH") + " "
                       + port_label(app, i, "GROUP") + " "
                       + (group != app.labels().end() ? group->second : ""));
  return claims;
}

} // namespace

void warn_of_taken_domains(const service_change& change,
                           const service_table& table, findings& found) {
  std::map<std::pair<std::string, std::string>, std::string> wanted;
  for (const auto& [id, spec] : change.services) {
    auto held = host_claims(table.target_of(id));
    for (const auto& claim : host_claims(spec ? &*spec : nullptr))
      if (!held.contains(claim))
        wanted[claim] = id;
  }
  if (wanted.empty())
    return;
  // Balancers grant the oldest claim.
  std::map<std::pair<std::string, std::string>, const service_entry*> owners;
  for (const auto& [id, service] : table.services) {
    const auto* spec = service.target();
    if (auto changed = change.services.find(id);
        changed != change.services.end())
      spec = changed->second ? &*changed->second : nullptr;
    for (const auto& claim : host_claims(spec))
      if (auto asker = wanted.find(claim);
          asker != wanted.end() && asker->second != id)
        if (auto*& owner = owners[claim];
            owner == nullptr
            || service.record.claimed_at() < owner->record.claimed_at())
          owner = &service;
  }
  for (const auto& [claim, owner] : owners)
    found.warn(wanted.at(claim),
               "its domain " + claim.first + " belongs to " + owner->id,
               codes::domain_taken);
}

void warn_of_missing_clients(const service_change& change,
                             const service_table& table, findings& found) {
  for (const auto& [id, spec] : change.services) {
    if (!spec)
      continue;
    for (const auto& entry : spec->app().allow().entries())
      if (entry.starts_with('/') && !will_name_something(change, table, entry))
        found.warn(
          id,
          "allows " + entry
            + ", which is no app, pod or group; that is right only for jobs",
          codes::unknown_client);
  }
}

void warn_of_missing_services(const service_change& change,
                              const service_table& table, findings& found) {
  warn_of_missing_clients(change, table, found);
  auto will_exist = [&](const std::string& id) {
    return will_name_something(change, table, id);
  };
  auto check = [&](const std::string& id, const auto& dependencies) {
    for (const auto& other : dependencies)
      if (!will_exist(other))
        found.warn(id, "does not wait for " + other + ", which does not exist");
  };
  for (const auto& [id, dependencies] : change.groups)
    if (dependencies)
      check(id, *dependencies);
  for (const auto& [id, spec] : change.services) {
    if (!spec)
      continue;
    check(id, spec->app().dependencies());
    for (const auto& entry : spec->app().addresses())
      if (const auto& other = entry.second.app(); !will_exist(other))
        found.warn(id, "lists the addresses of " + other
                         + ", which does not exist");
  }
}

json_array samples_of_change(const service_change& change,
                             const service_context& context) {
  json_array samples;
  for (const auto& [id, spec] : change.services) {
    // A managed scheduler runs in a role that the master has yet to make.
    if (!spec || spec->app().instances() == 0 || is_framework(spec->app()))
      continue;
    std::vector<App> tasks;
    for (const auto& container : spec->pod().containers())
      tasks.push_back(container_app(*spec, container));
    if (!spec->has_pod())
      tasks.push_back(spec->app());
    // Any agent may hold it, whichever instances run now.
    service_entry absent;
    absent.id = id;
    auto request = request_for(*spec, context, absent);
    request.count = 1;
    request.only_agents.reset();
    samples.push_back(launch_sample(id, kit::demand_of(request, id), tasks));
    if (const auto& job = spec->app().canary().check(); !job.empty())
      samples.back().set("check", job);
  }
  return samples;
}

} // namespace agora::service
