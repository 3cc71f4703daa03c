// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "runtime/base/words.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/security/project_access.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// By its path, or by the name that it has in the catalog.
const v1::FrameworkStatus* find_tenant(const service_parts& view,
                                       const std::string& name) {
  for (const auto& [path, one] : view.directory.tenants_by_path())
    if (path == name || framework_name_of(path) == name)
      return one;
  return nullptr;
}

/// Those with which the paths of Metronome and Chronos begin.
bool is_job_api_segment(std::string_view segment) {
  return segment == "v0" || segment == "v1" || segment == "scheduler";
}

/// Where the tenant's name ends in /tenants/NAME/ROUTE. A tenant may be called
/// "v1" and a job "api", so the known tenants decide.
auto find_inner_route(const service_parts& view,
                      const std::vector<std::string>& path) {
  auto rest = std::find_if(path.begin() + 1, path.end(), is_api_segment);
  if (rest != path.end()
      && find_tenant(view, join_words({path.begin() + 1, rest}, "/"))
           != nullptr)
    return rest;
  // These routes have one segment, which may also be part of a tenant's name.
  if (path.size() > 2
      && (path.back() == "info" || path.back() == "leader"
          || path.back() == "help"))
    rest = std::min(rest, path.end() - 1);
  return std::min(
    rest, std::find_if(path.begin() + 2, path.end(), is_job_api_segment));
}

} // namespace

kit::route_result forward_to_tenant(const service_parts& view,
                                    const kit::api_call& call) {
  auto request = call.request;
  const auto path = parse_target(request.target).value_or(http_target{}).path;
  auto rest = find_inner_route(view, path);
  auto name = join_words({path.begin() + 1, rest}, "/");
  if (!view.context.table.scope.is_root || rest == path.end())
    return {
      message_response(404, "URI not found; a root serves /tenants/NAME/v2")};
  if (!view.directory.is_known())
    return {unavailable("The master has not listed the tenants yet")};
  const auto* tenant = find_tenant(view, name);
  auto role = tenant != nullptr ? tenant->lineage().declaration().role() : "";
  // The empty role would be that of the root's projects.
  if (auto project = agora::project_of(request.principal);
      project && project.tenant.empty())
    return {access_response(outside_of(project))};
  if (auto denied = authorize_in_project(request.principal.get(),
                                         permission::view_metrics, role);
      denied && authorize(request.principal, permission::read_catalog, role))
    return {access_response(denied)};
  if (tenant == nullptr)
    return {not_found("Tenant", name)};
  // Another scheduler may have its last address by now.
  if (tenant->state() != v1::FrameworkStatus::CONNECTED
      || !is_http_url(tenant->webui_url())
      || (is_authenticated(request.principal)
          && !tenant->webui_url().starts_with("https://")))
    return {
      unavailable("The scheduler of tenant '" + name + "' is not subscribed")};
  auto url = view.directory.placements().url_of(*tenant);
  if (url.empty())
    return {
      unavailable("The scheduler of tenant '" + name
                  + "' has announced no port of a running task of its own")};
  auto inner = "/" + percent_encode(join_words({rest, path.end()}, "/"));
  request.target.replace(0, request.target.find('?'), inner);
  call.frontend.relay(std::move(request),
                      {url, role,
                       inner == "/v2/events" || inner == "/agora/catalog/events"
                         || inner == "/agora/job-events",
                       "/tenants/" + name},
                      call.reply);
  return {};
}

} // namespace agora::service
