// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/web/api/api_routes.hpp"

#include "agora/compose/requests.pb.h"
#include "agora/doctor/drill.pb.h"
#include "agora/doctor/reports.pb.h"
#include "agora/planning/requests.pb.h"
#include "agora/planning/uploads.pb.h"
#include "agora/volume/restores.pb.h"
#include "agora/volume/transfers.pb.h"

#include <algorithm>
#include <array>

namespace agora::web {

namespace {

template <class Message>
constexpr message_type of = &Message::descriptor;

// No row answers these: their handlers ask both masters and schedulers.
// clang-format off
constexpr auto composite_routes = std::to_array<api_route>({
  {.line = "POST restores", .name = "startRestore",
   .summary = "Replaces an app's data with a backup", .takes = "*",
   .answer = of<volume::RestoreStarted>, .request = of<volume::RestoreRequest>,
   .needs = permission::operate},
  {.line = "POST advice", .name = "adviseSizes",
   .summary = "Advises cpus and memory from the measured use", .takes = "*",
   .answer = of<planning::Advice>, .request = of<planning::AdviceRequest>,
   .needs = permission::view},
  {.line = "POST drill", .name = "drill",
   .summary = "Says what lost agents or another quota would do to the apps",
   .takes = "*", .answer = of<drill::Report>,
   .request = of<planning::DrillRequest>, .needs = permission::view},
  {.line = "GET zone-drill", .name = "drillZones",
   .summary = "Says what the loss of each zone would do",
   .answer = of<doctor::Diagnosis>, .needs = permission::view},
  {.line = "GET runtime", .name = "getRuntime",
   .summary = "Shows the actors and lanes of the node that answers",
   .answer = of<doctor::NodeRuntime>, .needs = permission::view},
  {.line = "GET node-runtimes", .name = "listNodeRuntimes",
   .summary = "Shows those of the masters, a host, an agent or a framework",
   .takes = "*", .answer = of<doctor::RuntimeList>,
   .request = of<doctor::RuntimeQuery>, .needs = permission::view},
  {.line = "POST moves", .name = "moveVolume",
   .summary = "Moves a volume to an agent that suits its apps", .takes = "*",
   .answer = of<volume::TransferList>, .request = of<planning::MoveRequest>,
   .needs = permission::operate},
  {.line = "PUT projects/{project}", .name = "releaseProject",
   .summary = "Runs `agora up` on a tar file or a Compose file, and waits for "
     "its end",
   .takes = "project tenant file profile domain port commit message images_from "
     "build pull remove_orphans dry_run rollback wait_timeout override "
     "request",
   .request = of<planning::ProjectUpload>, .raw_body = "body",
   .needs = permission::operate},
  {.line = "DELETE projects/{project}", .name = "removeProject",
   .summary = "Runs `agora project remove`, and waits for its end",
   .takes = "project tenant dry_run wait_timeout request",
   .request = of<planning::ProjectUpload>, .needs = permission::operate},
  {.line = "GET projects/{project}/requests", .name = "listProjectRequests",
   .summary = "Lists a project's open requests, and those of ten minutes",
   .takes = "project tenant services", .answer = of<compose::RequestList>,
   .request = of<compose::RequestQuery>, .needs = permission::operate},
  {.line = "DELETE projects/{project}/requests", .name = "cancelProjectRequests",
   .summary = "Cancels a project's open requests, and lists them",
   .takes = "project tenant services", .answer = of<compose::RequestList>,
   .request = of<compose::RequestQuery>, .needs = permission::operate},
  {.line = "GET projects/{project}/requests/{id}", .name = "getProjectRequest",
   .summary = "Shows a request's events, and waits up to 5 s for a new one",
   .takes = "project id tenant services after",
   .answer = of<compose::RequestView>, .request = of<compose::RequestQuery>,
   .needs = permission::operate},
  {.line = "DELETE projects/{project}/requests/{id}",
   .name = "cancelProjectRequest", .summary = "Cancels one request",
   .takes = "project id tenant services", .answer = of<compose::RequestList>,
   .request = of<compose::RequestQuery>, .needs = permission::operate},
  {.line = "GET rebalance", .name = "getRebalance",
   .summary = "Shows how far a rebalance is", .takes = "id tenant services",
   .answer = of<planning::Rebalance>, .request = of<planning::RebalanceRequest>,
   .needs = permission::view},
  {.line = "POST rebalance", .name = "startRebalance",
   .summary = "Spreads replicas again; a viewer may ask for a dry run",
   .takes = "*", .answer = of<planning::Rebalance>,
   .request = of<planning::RebalanceRequest>, .needs = permission::view},
  {.line = "DELETE rebalance", .name = "cancelRebalance",
   .summary = "Ends a rebalance after its present move",
   .takes = "id tenant services", .answer = of<planning::Rebalance>,
   .request = of<planning::RebalanceRequest>, .needs = permission::operate},
});
// clang-format on

} // namespace

std::span<const api_route> api_routes() {
  static const auto routes = [] {
    std::vector<api_route> all;
    for (const auto& row : operator_table())
      for (const auto& route : row.routes)
        all.emplace_back(route).row = row.name;
    all.insert(all.end(), composite_routes.begin(), composite_routes.end());
    return all;
  }();
  return routes;
}

const operator_row* row_of(const api_route& route) {
  auto rows = operator_table();
  auto found = std::ranges::find(rows, route.row, &operator_row::name);
  return found != rows.end() ? &*found : nullptr;
}

permission permission_of(const api_route& route) {
  const auto* row = row_of(route);
  return route.needs.value_or(row != nullptr ? row->needs
                                             : permission::administer);
}

} // namespace agora::web
