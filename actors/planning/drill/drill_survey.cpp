// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/drill_survey.hpp"

#include "actors/doctor/checks.hpp"
#include "actors/planning/drill/drill_judge.hpp"
#include "actors/scheduler_survey/scheduler_survey.hpp"
#include "runtime/contract/traffic_counts.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/workers/await_jobs.hpp"

#include <algorithm>

namespace agora::planning {

namespace {

result<drill::Workload> read_workload(const cluster_access& cluster,
                                      const session::FrameworkSummary& from) {
  constexpr int pages_limit = 1'000;
  if (from.state() != "connected")
    return fail(errc::unreachable, "it has no scheduler");
  auto scheduler = cluster.scheduler_of(from);
  drill::Workload all;
  for (int pages = 0; pages < pages_limit; ++pages) {
    drill::Workload page;
    if (auto bad = scheduler.read(
          "GET", "/agora/workload?after=" + percent_encode(all.next()), page))
      return bad;
    all.MergeFrom(page);
    if (!page.has_next())
      return all;
  }
  return fail(errc::too_large, "it lists too many apps");
}

/// Asks several schedulers at once, so that one that hangs does not hold up the
/// others.
/// @param meanwhile Runs on this thread.
void read_workloads(const cluster_access& cluster, DrillInput& into,
                    const std::function<void()>& meanwhile = {}) {
  std::vector<const session::FrameworkSummary*> owners;
  for (const auto& one : into.frameworks().frameworks())
    if (doctor::has_apps(one))
      owners.push_back(&one);
  std::vector<result<drill::Workload>> read(owners.size(), drill::Workload{});
  await_jobs(
    "drill survey", owners.size(),
    [&](size_t i) {
      read[i] = read_workload(cluster, *owners[i]);
    },
    meanwhile);
  for (size_t i = 0; i < owners.size(); ++i)
    if (read[i])
      (*into.mutable_workloads())[owners[i]->info().id().value()]
        = std::move(*read[i]);
    else
      into.add_problems("the apps of " + doctor::subject_of(*owners[i])
                        + " could not be read: " + text_of(read[i].error()));
}

result<session::FrameworkList> drilled_frameworks(const master_call& ask,
                                                  const std::string& path) {
  auto all = list_frameworks(ask);
  if (!all || path.empty())
    return all;
  if (auto tenant = find_managed(*all, path, "tenant"); !tenant)
    return tenant.error();
  session::FrameworkList below;
  for (const auto& one : all->frameworks())
    if ((one.lineage().path() + "/").starts_with(path + "/"))
      *below.add_frameworks() = one;
  return below;
}

/// @param address HOST:PORT, with or without a scheme.
std::string host_in(std::string_view address) {
  auto parsed = parse_address(address.substr(address.rfind('/') + 1));
  return parsed ? parsed->host : std::string{address};
}

bool serves_requests(const json_value& balancer) {
  return balancer["connected"].is_true()
         && std::ranges::any_of(balancer["outputs"].items(),
                                [](const json_value& output) {
                                  return is_proxy_kind(output["kind"].text());
                                });
}

/// Finds the masters, and the schedulers and balancers of the service
/// frameworks that no task runs.
result<DrillInput::Servers> find_servers(const cluster_access& cluster,
                                         const session::FrameworkList& all) {
  session::ToolRequest request;
  request.mutable_get_masters();
  auto answer = cluster.ask(request);
  if (!answer)
    return answer.error();
  DrillInput::Servers found;
  for (const auto& one : answer->masters().masters()) {
    found.set_voters(found.voters() + (one.learner() ? 0 : 1));
    if (!one.learner() && one.connected())
      found.add_masters(host_in(one.address()));
  }
  for (const auto& one : all.frameworks()) {
    if (!doctor::has_apps(one) || one.has_lineage()
        || one.state() != "connected")
      continue;
    const auto& name = one.info().name();
    auto& schedulers = (*found.mutable_schedulers())[name];
    for (const auto& scheduler : one.schedulers())
      schedulers.add_hosts(scheduler.host());
    auto endpoints = cluster.scheduler_of(one).get("/agora/endpoints");
    if (!endpoints)
      return endpoints.error();
    for (const auto& balancer : (*endpoints)["balancers"].items())
      if (serves_requests(balancer))
        (*found.mutable_balancers())[name].add_hosts(
          host_in(balancer["url"].text()));
  }
  return found;
}

bool is_of_tenant(const DrillInput& input) {
  const auto& seen = input.frameworks().frameworks();
  return !seen.empty()
         && std::ranges::all_of(seen, &session::FrameworkSummary::has_lineage);
}

void add_servers(const cluster_access& cluster, DrillInput& into) {
  auto servers = find_servers(cluster, into.frameworks());
  if (servers)
    return into.mutable_servers()->Swap(&*servers);
  auto text = "masters, schedulers and balancers could not be read: "
              + text_of(servers.error());
  // A token for one role can still drill that role's apps.
  if (code_of(servers.error()) == errc::permission_denied)
    into.add_unjudged(text);
  else
    into.add_problems(text);
}

} // namespace

status read_agents_and_roles(const master_call& ask, DrillInput& into) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_agents();
  query.set_detailed(true);
  query.set_with_holdings(true);
  // Small pages, so that launches pass between them.
  query.mutable_page()->set_limit(250);
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  into.mutable_agents()->Swap(answer->mutable_agents());
  request.mutable_get_roles();
  answer = ask(request);
  if (!answer)
    return answer.error();
  into.mutable_roles()->Swap(answer->mutable_roles());
  return {};
}

result<DrillInput> survey_drill(const cluster_access& cluster,
                                const DrillRequest& asked) {
  if (asked.lose().empty() && !asked.has_quota())
    return fail(errc::invalid_config, "give lose, quota or both");
  if (asked.quota().force())
    return fail(errc::invalid_config, "a drill takes no quota.force");
  auto frameworks = drilled_frameworks(cluster.ask, asked.tenant());
  if (!frameworks)
    return frameworks.error();
  DrillInput input;
  *input.mutable_request() = asked;
  *input.mutable_frameworks() = std::move(*frameworks);
  status bad;
  read_workloads(cluster, input, [&] {
    bad = read_agents_and_roles(cluster.ask, input);
  });
  if (bad)
    return bad;
  if (!asked.lose().empty() && is_of_tenant(input))
    input.add_unjudged("masters, balancers and schedulers that run on the lost "
                       "machines outside of tasks");
  else if (!asked.lose().empty())
    add_servers(cluster, input);
  if (asked.has_quota())
    input.add_unjudged("what jobs and other frameworks start under this quota");
  if (is_of_tenant(input))
    input.add_unjudged("this tenant's own scheduler and, with its token, the "
                       "quota of other roles");
  return input;
}

result<DrillInput> survey_zones(const cluster_access& cluster,
                                session::FrameworkList frameworks) {
  DrillInput input;
  *input.mutable_frameworks() = std::move(frameworks);
  if (auto bad = read_agents_and_roles(cluster.ask, input))
    return bad;
  if (zones_in(input.agents()).size() > 1)
    read_workloads(cluster, input);
  read_servers_of_zones(cluster, input);
  return input;
}

void read_servers_of_zones(const cluster_access& cluster, DrillInput& into) {
  if (zones_in(into.agents()).size() > 1 && !is_of_tenant(into))
    add_servers(cluster, into);
}

} // namespace agora::planning
