// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/named_volumes.hpp"

namespace agora::service {

namespace {

json_array backed_up_volumes(const App& app, const std::string& reservation) {
  auto ids = volume_ids_of(app, reservation);
  for (const auto& name : shared_volumes_of(app))
    if (shared_link_of(app, name).read_only)
      std::erase(ids, persistence_id_of(name));
  return to_json_array(ids);
}

/// @param since From when backups are expected; 0 if it is scaled down.
json_value volume_user_view(const api_call& call, const Spec& spec,
                            const std::string& reservation, timestamp since) {
  const auto& app = spec.app();
  v1::Demand rules;
  kit::constraint_matcher{constraints_of(app), call.view.context.home_region}
    .describe(rules);
  auto ports = needs_of(spec).ports;
  std::erase(ports, 0U);
  json_value view
    = json_object{{"id", app.id()},
                  {"role", app.role()},
                  {"volumes", to_json_array(volume_ids_of(app, reservation))},
                  {"ports", to_json_array(ports)},
                  {"placement", *parse_json(to_json(rules))}};
  if (auto found = call.table().reservations.find(reservation);
      found != call.table().reservations.end() && found->second.awaits_data())
    view.set("awaitsData", true);
  if (since == 0 && !reservation.empty())
    view.set("isSuspended", true);
  if (app.labels().contains(owner_label))
    view.set("owner", app.labels().at(owner_label));
  // A dump needs an instance, and the files of a stopped app do not change.
  if (const auto& backup = app.backup(); backup.has_schedule() && since > 0)
    view.set("backup",
             json_object{{"volumes", backed_up_volumes(app, reservation)},
                         {"schedule", backup.schedule()},
                         {"timezone", backup.timezone()},
                         {"timeoutSeconds", backup.timeout_seconds()},
                         {"since", format_time(since)}});
  return view;
}

} // namespace

http_response list_volume_users(api_call& call) {
  list_response list{"users"};
  for (const auto& [id, service] : visible_services(call)) {
    const auto& spec = service.last_spec();
    if (!shared_volumes_of(spec.app()).empty())
      list.add(volume_user_view(
        call, spec, "", spec.app().instances() > 0 ? spec.version() : 0));
    // No agent has had room for the volumes that replace the lost ones.
    if (!service.record.lost_data().empty()
        && call.view.reservations.room_of(service, spec) > 0) {
      auto view = volume_user_view(call, spec, "", 0);
      view.set("volumes", json_array{});
      view.set("awaitsData", true);
      list.add(view);
    }
    for (const auto& name : call.table().reservations_of(id))
      if (const auto& record = call.table().reservations.at(name);
          record.state() != ReservationRecord::RELEASING)
        list.add(
          volume_user_view(call, spec, name,
                           record.state() == ReservationRecord::ACTIVE
                             ? std::max(spec.version(), record.created_at())
                             : 0));
  }
  return list.finish();
}

std::string explain_data(const api_call& call, const service_entry& service,
                         const std::string& id) {
  if (call.view.drains.holds_any(volume_ids_of(service.last_spec().app(), id)))
    return "Reservation " + id
           + " waits until its volumes are moved, restored or backed up.";
  if (!call.table().reservations.at(id).awaits_data())
    return explain_restore(call, id);
  const auto& app = service.last_spec().app();
  std::string way_back = "It has no `backup`";
  if (app.has_backup())
    way_back = "`agora volume restore " + service.id + "` brings its data back";
  else if (app.labels().contains(owner_label))
    way_back = "Its data is lost, and "
               + restore_by_owner(app.labels().at(owner_label), service.id);
  return "Reservation " + id + " replaces one whose agent is gone. " + way_back
         + "; `agora volume forget " + service.id + "` starts it empty.";
}

} // namespace agora::service
