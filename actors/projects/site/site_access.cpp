// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/site/site_access.hpp"

#include "actors/planning/volumes/move_requests.hpp"
#include "actors/projects/site/volume_objects.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <algorithm>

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
status add_access_records(const planning::master_call& ask,
                          const session::ToolRequest& request,
                          session::ListAccess& query, master_facts& facts) {
  do {
    auto page = ask(request);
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

/// Whether the agent has the volumes that the request makes, and not those
/// that it replaces.
bool has_volume_changed(const planning::master_call& ask,
                        const session::ChangeResources& change) {
  auto list = planning::list_volumes(ask);
  auto exists = [&](const resource_tag& tag) {
    auto found
      = named_volumes_in(*list, std::string{tag.role()})[volume_name_of(tag)];
    return found.agent == change.agent_id().value()
           && found.size == tag.volume()->size;
  };
  return list && std::ranges::all_of(change.operations(), [&](const auto& one) {
           auto step = conversion_of(one);
           return step
                  && std::ranges::none_of(volumes_of(step->consumed), exists)
                  && std::ranges::all_of(volumes_of(step->converted), exists);
         });
}

} // namespace

result<scheduler_listing> site_access::list(const std::string& tenant) const {
  auto answer = scheduler_of(tenant).get("/agora/site");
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
  return listing;
}

result<site_objects> site_access::list_jobs(const std::string& tenant) const {
  auto answer = scheduler_of(tenant).get_pages("/agora/job-site?", "objects");
  if (!answer)
    return scheduler_failure(tenant, answer.error());
  auto owner = tenant.empty() ? (*answer)["tenant"].text() : tenant;
  auto objects = listed_objects(std::move(*answer), owner, true);
  if (!objects)
    return scheduler_failure(tenant, objects.error());
  return objects;
}

result<scheduler_answer> site_access::post(const std::string& tenant,
                                           const json_value& request,
                                           bool dry_run) const {
  auto is_release = !request["release"].is_null();
  const std::string route
    = !is_release && request["objects"].items().at(0)["kind"].text() == "job"
        ? "/agora/job-site"
        : "/agora/site";
  auto api = scheduler_of(tenant);
  auto answer = api.send({"POST",
                          route + "?dryRun=" + to_json(dry_run) + change_query
                            + (route == "/agora/site" ? apps_query : ""),
                          request, is_release});
  if (!answer)
    return scheduler_failure(tenant, answer.error());
  // The samples of jobs are checked as the service scheduler's tasks. Their own
  // framework has the same policies, and does not exist before the first job.
  if (dry_run && route == "/agora/job-site")
    if (auto info = api.get("/v2/info"))
      answer->body.set("frameworkId", (*info)["frameworkId"]);
  return answer;
}

result<master_facts> site_access::facts(const std::string& tenant) const {
  session::ToolRequest request;
  request.mutable_get_roles();
  auto roles = ask(request);
  request.mutable_get_status();
  auto whole = roles ? ask(request) : roles.error();
  auto total
    = whole ? resources_from_wire(whole->status().total()) : whole.error();
  auto frameworks = total ? planning::list_frameworks(ask) : total.error();
  auto volumes = frameworks ? planning::list_volumes(ask) : frameworks.error();
  if (!volumes)
    return volumes.error();
  master_facts known;
  known.volumes = std::move(*volumes);
  known.roles = roles->roles();
  known.capacity = quantities{*total};
  known.is_secure = is_secure;
  for (const auto& framework : frameworks->frameworks())
    if (const auto& lineage = framework.lineage();
        lineage.declaration().has_tenancy())
      known.tenant_roles[lineage.path()] = lineage.declaration().role();
  // Of the masters without security, only those with a key keep secrets.
  auto refused
    = add_access_records(ask, request, *request.mutable_get_secrets(), known);
  if (refused
      && (known.is_secure || code_of(refused) != errc::invalid_argument))
    return refused;
  known.keeps_secrets = !refused;
  if (tenant.empty()) {
    if (auto failed = add_access_records(
          ask, request, *request.mutable_get_policies(), known))
      return failed;
    return known;
  }
  auto own = planning::find_managed(*frameworks, tenant, "tenant");
  if (!own)
    return own.error();
  known.scope = own->lineage().declaration().role();
  return known;
}

result<session::AgentList> site_access::list_agents() const {
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  auto answer = ask(request);
  while (answer && answer->agents().agents().empty() && pause_for_startup())
    answer = ask(request);
  if (!answer)
    return answer.error();
  return std::move(*answer->mutable_agents());
}

scheduler_queries site_access::queries() const {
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
            return scheduler_of(tenant).get("/agora/keys");
          }};
}

status site_access::change(const master_edit& edit) const {
  constexpr int attempts_limit = 3;
  for (const auto& request : edit.requests) {
    auto answer = ask(request);
    for (int attempts = 1; !answer && code_of(answer.error()) == errc::timeout
                           && attempts < attempts_limit;
         ++attempts)
      answer = ask(request);
    if (!answer)
      return answer.error();
  }
  return {};
}

status site_access::change_volume(const session::ToolRequest& request) const {
  constexpr int attempts_limit = 6;
  for (int attempts = 1;; ++attempts) {
    auto answer = ask(request);
    if (answer || has_volume_changed(ask, request.change_resources()))
      return {};
    // A destroyed volume keeps its id until the agent has removed the data.
    auto code = code_of(answer.error());
    if (attempts == attempts_limit
        || (code != errc::timeout && code != errc::already_exists))
      return answer.error();
    sleep(std::chrono::milliseconds{50 << attempts});
  }
}

} // namespace agora
