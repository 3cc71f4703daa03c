// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/site/site_cluster.hpp"

#include "runtime/resources/resources_codec.hpp"
#include "runtime/security/client_credentials.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/app/launch_checks.hpp"
#include "tools/agora/commands/volume/volume_requests.hpp"
#include "tools/agora/output/framework_views.hpp"

#include <cstdio>
#include <thread>

namespace agora {

namespace {

status scheduler_failure(const std::string& tenant, const status& why) {
  auto name = tenant.empty() ? "the service framework"
                             : "the scheduler of tenant " + tenant;
  return text_of(why).starts_with(name)
             || (tenant.empty() && code_of(why) != errc::malformed_message)
           ? why
           : fail(code_of(why), name + ": " + text_of(why));
}

/// @param query The part of `request` that asks for policies or for secrets.
status add_access_records(cluster_client& masters,
                          const session::ToolRequest& request,
                          session::ListAccess& query, master_facts& facts) {
  do {
    auto page = masters.ask(request);
    if (!page)
      return page.error();
    for (const auto& record : page->access().records()) {
      if (record.has_policy())
        facts.policies.push_back(record.policy());
      else
        facts.secrets.emplace(record.secret().role(), record.secret().name());
    }
    query.set_after(page->access().next());
  } while (!query.after().empty());
  return {};
}

} // namespace

services_client site_cluster::scheduler(const std::string& tenant) const {
  if (last_listed && last_listed->tenant == tenant
      && std::chrono::steady_clock::now() < last_listed->expires)
    return last_listed->api;
  auto settings = tool;
  settings.tenant = tenant;
  services_client api{std::move(settings), app.services};
  api.repeat_changes();
  return api;
}

result<scheduler_listing> site_cluster::list(const std::string& tenant) const {
  auto api = scheduler(tenant);
  auto answer = api.get("/agora/site");
  if (!answer)
    return scheduler_failure(tenant, answer.error());
  scheduler_listing listing;
  listing.tenant = tenant.empty() ? (*answer)["tenant"].text() : tenant;
  for (const auto& one : (*answer)["objects"].items())
    if (!one["lockedBy"].is_null())
      listing.locks[one["id"].text()] = one["lockedBy"].text();
  auto objects = listed_objects(std::move(*answer), listing.tenant);
  if (!objects)
    return scheduler_failure(tenant, objects.error());
  listing.objects = std::move(*objects);
  last_listed = located_scheduler{listing.tenant, std::move(api),
                                  std::chrono::steady_clock::now()
                                    + std::chrono::seconds{1}};
  return listing;
}

result<site_objects> site_cluster::list_jobs(const std::string& tenant) const {
  auto answer = scheduler(tenant).get_pages("/agora/job-site?", "objects");
  if (!answer)
    return scheduler_failure(tenant, answer.error());
  auto owner = tenant.empty() ? (*answer)["tenant"].text() : tenant;
  auto objects = listed_objects(std::move(*answer), owner, true);
  if (!objects)
    return scheduler_failure(tenant, objects.error());
  return objects;
}

result<services_client::answer> site_cluster::post(const std::string& tenant,
                                                   const json_value& request,
                                                   bool dry_run) const {
  auto is_release = !request["release"].is_null();
  const std::string route
    = !is_release && request["objects"].items().at(0)["kind"].text() == "job"
        ? "/agora/job-site"
        : "/agora/site";
  auto api = scheduler(tenant);
  if (is_release)
    api.repeat_under_key();
  auto answer
    = api.ask("POST",
              route + "?dryRun=" + to_json(dry_run) + "&force="
                + to_json(app.force) + "&stopped=" + to_json(app.stopped)
                + (route == "/agora/site" ? app.release_query() : ""),
              request);
  if (!answer)
    return scheduler_failure(tenant, answer.error());
  if (dry_run && route == "/agora/job-site")
    answer->body.set("frameworkId", framework_id_of(api));
  return answer;
}

result<master_facts> site_cluster::facts(const std::string& tenant) {
  session::ToolRequest request;
  request.mutable_get_roles();
  auto roles = masters.ask(request);
  request.mutable_get_status();
  auto whole = roles ? masters.ask(request) : roles.error();
  auto total
    = whole ? resources_from_wire(whole->status().total()) : whole.error();
  auto frameworks = total ? living_frameworks(masters) : total.error();
  auto volumes = frameworks ? list_volumes(masters) : frameworks.error();
  if (!volumes)
    return volumes.error();
  master_facts known;
  known.volumes = std::move(*volumes);
  known.roles = roles->roles();
  known.capacity = quantities{*total};
  known.is_secure = uses_tls();
  for (const auto& one : frameworks->frameworks())
    if (is_tenant(one))
      known.tenant_roles[name_of(one)] = one.lineage().declaration().role();
  // Of the masters without security, only those with a key keep secrets.
  auto refused = add_access_records(masters, request,
                                    *request.mutable_get_secrets(), known);
  if (refused
      && (known.is_secure || code_of(refused) != errc::invalid_argument))
    return refused;
  known.keeps_secrets = !refused;
  if (tenant.empty()) {
    if (auto failed = add_access_records(
          masters, request, *request.mutable_get_policies(), known))
      return failed;
    return known;
  }
  auto own = find_managed(*frameworks, tenant, "tenant");
  if (!own)
    return own.error();
  known.scope = own->lineage().declaration().role();
  return known;
}

bool site_cluster::pause_for_startup() {
  constexpr std::chrono::milliseconds pause{100};
  if (paused >= tool.timeout)
    return false;
  if (paused.count() == 0)
    std::fputs("waiting for an agent to be ready\n", stderr);
  paused += pause;
  std::this_thread::sleep_for(pause);
  return true;
}

result<session::AgentList> site_cluster::list_agents() {
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  auto answer = masters.ask(request);
  while (answer && answer->agents().agents().empty() && pause_for_startup())
    answer = masters.ask(request);
  if (!answer)
    return answer.error();
  return std::move(*answer->mutable_agents());
}

scheduler_queries site_cluster::queries() {
  return {[this](const std::string& tenant) {
            return list(tenant);
          },
          [this](const std::string& tenant,
                 const json_value& request) -> result<json_value> {
            auto answer = post(tenant, request, true);
            if (!answer)
              return answer.error();
            return std::move(answer->body);
          },
          [this](const std::string& tenant) {
            return list_jobs(tenant);
          },
          [this] {
            return list_agents();
          },
          [this](const std::string& tenant) {
            return scheduler(tenant).get("/agora/keys");
          }};
}

status site_cluster::change(const master_edit& edit) {
  constexpr int attempts_limit = 3;
  for (const auto& request : edit.requests) {
    auto answer = masters.ask(request);
    for (int attempts = 1; !answer && code_of(answer.error()) == errc::timeout
                           && attempts < attempts_limit;
         ++attempts)
      answer = masters.ask(request);
    if (!answer)
      return answer.error();
  }
  return {};
}

} // namespace agora
