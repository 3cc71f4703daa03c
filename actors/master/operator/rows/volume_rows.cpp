// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/external/external_handler.hpp"
#include "actors/master/operator/rows/row_parts.hpp"
#include "actors/master/operator/tool_listings.hpp"
#include "actors/master/transfers/transfer_handler.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/resource_operations.hpp"

#include "agora/volume/external_requests.pb.h"
#include "agora/volume/transfers.pb.h"

namespace agora::operator_rows {

namespace {

template <auto Method>
status by_transfers(const operator_call& call) {
  return (*call.context.transfers.*Method)(call);
}

status list_volumes(const tool_listings& lists, const ToolRequest& request,
                    ToolResponse& out) {
  lists.volumes(request.get_volumes(), *out.mutable_volumes());
  return {};
}

request_target resource_change(const ToolRequest& request,
                               const cluster_state&) {
  const auto& change = request.change_resources();
  return {role_of_volume_change(change.operations()),
          "change_resources { " + change.ShortDebugString() + " }"};
}

request_target transfer_subject(const ToolRequest& request,
                                const cluster_state& state) {
  auto asked = parsed<volume::SetTransfer>(request.set_transfer());
  if (const auto* cancelled = state.find_transfer(asked.cancel()))
    return {cancelled->role(), asked.ShortDebugString()};
  return {asked.has_drain() || asked.start().empty() ? ""
                                                     : asked.start(0).role(),
          asked.ShortDebugString()};
}

request_target purged_data(const ToolRequest& request, const cluster_state&) {
  return {request.purge_retained().role(),
          request.purge_retained().ShortDebugString()};
}

request_target external_volume(const ToolRequest& request,
                               const cluster_state&) {
  auto asked = parsed<volume::SetExternalVolume>(request.set_external_volume());
  return {asked.role(),
          ascii_lower(volume::SetExternalVolume::Action_Name(asked.action()))
            + " " + asked.name()};
}

status own_resources(const access_check& check) {
  auto project = project_of(check.who);
  const auto& operations = check.request.change_resources().operations();
  auto is_own = !role_of_volume_change(operations).empty();
  auto visit = [&](std::string_view, const resource_value&,
                   const resource_tag& tag) {
    if (tag.empty())
      return;
    // The name is in the reservation's label, and the id need not match it.
    is_own
      = is_own && project.has_role(tag.role())
        && project.contains(tag.reservations()[0].labels[0].second.value_or(""))
        && (tag.volume() == nullptr
            || project.has_volume(tag.role(), tag.volume()->id));
  };
  for (const auto& operation : operations)
    if (auto step = conversion_of(operation); step && is_own) {
      step->consumed.for_each_part(visit);
      step->converted.for_each_part(visit);
    }
  return check.for_project(is_own);
}

status own_transfer(const access_check& check) {
  auto view = view_of(check);
  volume::SetTransfer asked;
  if (!asked.ParseFromString(check.request.set_transfer()) || asked.has_drain())
    return outside_of(view.project);
  if (asked.has_cancel()) {
    const auto* cancelled = check.state.find_transfer(asked.cancel());
    return check.for_project(cancelled != nullptr && view.has(*cancelled));
  }
  for (const auto& wanted : asked.start())
    for (const auto& id : wanted.volumes())
      if (!view.project.has_volume(wanted.role(), id))
        return outside_of(view.project);
  return check.for_project();
}

} // namespace

std::vector<operator_row> volume_rows() {
  // clang-format off
  return {
    {.name = "get_volumes", .kind = kind::read,
     .needs = permission::view_cluster, .handler = &list_volumes,
     .for_project = &unpaged_for_project<&ToolRequest::mutable_get_volumes>,
     .routes = {{"GET volumes", "listVolumes", "Lists the volumes on agents",
       "agent_id page.after page.limit", of<session::VolumeList>}}},
    {.name = "change_resources", .kind = kind::change,
     .needs = permission::operate,
     .handler = &by<&maintenance_handler::change_resources>,
     .subject = &resource_change, .for_project = &own_resources,
     .routes = {{"POST agents/{agent_id}/operations", "changeResources",
       "Reserves resources, and creates, resizes or destroys volumes", "*"}}},
    // Its handler also checks the caller's permissions for each transfer.
    {.name = "get_transfers", .kind = kind::read,
     .needs = permission::view_cluster,
     .handler = &by_transfers<&transfer_handler::get_transfers>,
     .for_project = &filtered_for_project,
     .routes = {{"GET transfers", "listTransfers",
       "Lists the moves and restores of volumes", {},
       of<volume::TransferList>}}},
    // So does this one.
    {.name = "set_transfer", .kind = kind::change, .needs = permission::operate,
     .handler = &by_transfers<&transfer_handler::set_transfer>,
     .has_forecast = true, .subject = &transfer_subject,
     .for_project = &own_transfer,
     .routes = {
       {"POST transfers", "startTransfers",
        "Moves or restores volumes by their ids", "start drain deadline_ns",
        of<volume::TransferList>, of<volume::SetTransfer>},
       {"DELETE transfers/{cancel}", "cancelTransfer",
        "Undoes a move or a restore", "cancel", of<volume::TransferList>,
        of<volume::SetTransfer>}}},
    {.name = "get_retained", .kind = kind::read, .needs = permission::view,
     .handler = &by<&role_handler::get_retained>,
     .subject = &role_in<&ToolRequest::get_retained>,
     .routes = {{.line = "GET retained", .name = "listRetained",
       .summary = "Lists the data of deleted volumes", .takes = "role",
       .answer = of<session::RetainedVolumeList>,
       .page_keys = "hostname name"}}},
    {.name = "purge_retained", .kind = kind::order,
     .needs = permission::operate,
     .handler = &by<&role_handler::purge_retained>, .subject = &purged_data,
     .routes = {{"POST retained/purges", "purgeRetained",
       "Deletes such data now", "*"}}},
    // It lists only the volumes that the caller may see.
    {.name = "get_external_volumes", .kind = kind::read,
     .needs = permission::view_cluster,
     .handler = &external::external_handler::get_volumes,
     .for_project = &filtered_for_project,
     .routes = {{.line = "GET external-volumes", .name = "listExternalVolumes",
       .summary = "Lists the external volumes", .takes = "*",
       .answer = of<volume::ExternalVolumeList>,
       .request = of<volume::GetExternalVolumes>,
       .page_keys = "role driver name id"}}},
    {.name = "set_external_volume", .kind = kind::change,
     .needs = permission::operate,
     .handler = &external::external_handler::set_volume,
     .subject = &external_volume,
     .routes = {{"POST external-volumes", "changeExternalVolume",
       "Creates, destroys or forgets one", "*", {},
       of<volume::SetExternalVolume>}}},
  };
  // clang-format on
}

} // namespace agora::operator_rows
