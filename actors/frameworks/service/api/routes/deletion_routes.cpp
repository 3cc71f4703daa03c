// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/deployment/restore_planner.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/contract/moving_volumes.hpp"
#include "runtime/contract/owned_objects.hpp"
#include "runtime/http/request_authentication.hpp"
#include "runtime/resources/tag_codec.hpp"

namespace agora::service {

namespace {

/// {id, kind, volumes}. A volume's bytes are its size, not what is used of it.
json_value deletion_view(const DeletedRecord& record) {
  const std::map<std::string, ReservationRecord> sorted{
    record.reservations().begin(), record.reservations().end()};
  json_array volumes;
  for (const auto& [id, reserved] : sorted) {
    int index = 0;
    for (const auto& volume : record.spec().app().container().volumes()) {
      auto name = volume_id_of(id, index++);
      auto kept = kept_disk_volume(reserved, name);
      const int64_t size = kept.is_mount_disk()
                             ? kept.source()->size.milli() / 1000
                             : volume.persistent().size();
      volumes.emplace_back(
        json_object{{"persistenceId", name},
                    {"containerPath", volume.container_path()},
                    {"bytes", size * 1024 * 1024},
                    {"reservation", id},
                    {"instance", reserved.instance()},
                    {"agentId", reserved.place().agent_id().value()},
                    {"host", reserved.place().hostname()}});
    }
  }
  return json_object{{"id", record.id()},
                     {"kind", record.spec().has_pod() ? "pod" : "app"},
                     {"volumes", std::move(volumes)}};
}

/// Another app may have had that id since. 0 if there is none.
timestamp last_deletion_of_owned(const service_table& table,
                                 const std::string& id,
                                 const std::string& owner) {
  timestamp last = 0;
  for (const auto& [name, record] : find_deleted(table, id))
    if (const auto& labels = record.spec().app().labels();
        name.second == id && labels.contains(owner_id_label)
        && labels.at(owner_id_label) == owner)
      last = name.first;
  return last;
}

http_response bad_deletion_time() {
  return message_response(
    400, "deletedAt must be a time that `agora app deleted` lists");
}

} // namespace

json_array deletions_of(const service_table& table,
                        const deployment_steps& steps) {
  json_array deleted;
  for (const auto& step : steps)
    for (const auto& one : step)
      if (one.action.starts_with("Stop"))
        deleted.push_back(
          deletion_view(describe_deleted(table, *table.find(one.service))));
  return deleted;
}

http_response list_volumes(api_call& call) {
  const auto* service = call.table().find(call.id());
  return service != nullptr ? json_response(
           deletion_view(describe_deleted(call.table(), *service)))
                            : not_found("App", call.id());
}

http_response list_deleted(api_call& call) {
  list_response list{"deleted"};
  for (const auto& [name, record] : find_deleted(call.table(), "/"))
    if (project_of(call).contains(name.second))
      list.add(deletion_view(record).set("deletedAt", format_time(name.first)));
  return list.finish();
}

http_response restore_deleted(api_call& call) {
  auto named = call.parameter("deletedAt");
  auto version = parse_time(named);
  if (!named.empty() && !version)
    return bad_deletion_time();
  if (auto owner = call.parameter("ownerId"); !version && !owner.empty())
    version = last_deletion_of_owned(call.table(), call.id(), owner);
  // Both ids are those of apps then, so neither may be the project's own.
  if (auto project = project_of(call);
      !call.parameter("as").empty()
      && !(project.contains(call.id())
           && project.contains(resolve_id(call.parameter("as")).value_or(""))))
    return access_response(outside_of(project));
  auto plan = call.parameter("as").empty()
                ? plan_restore(call.table(), call.id(), version, call.found)
                : plan_takeover(
                  call.table(), call.id(),
                  read_service_id(call.parameter("as"), "/", "/as", call.found),
                  version, call.found);
  if (!call.found.errors.empty())
    return call.invalid();
  if (plan.change.services.empty())
    return plan.taken.empty()
             ? message_response(404, "There is nothing to restore of '"
                                       + call.id()
                                       + "'; see `agora app deleted`")
             : message_response(409,
                                "'" + *plan.taken.begin()
                                  + "' exists again. Destroy it, and then "
                                    "choose the earlier one with --deleted-at");
  if (auto refusal = refuse_project_change(call, plan.change, true))
    return *refusal;
  for (auto& [id, spec] : plan.change.services)
    if (spec && call.flag("stopped"))
      set_instances(*spec, 0);
  for (const auto& id : plan.taken)
    call.found.warn(id, "exists again, and stays as it is");
  if (auto refusal = call.read_options(plan.change))
    return *refusal;
  return call.respond(call.commands.restore(std::move(plan), call.found));
}

http_response forget_deleted(api_call& call) {
  auto named = call.parameter("deletedAt");
  auto version = parse_time(named);
  if (!named.empty() && !version)
    return bad_deletion_time();
  auto chosen = find_deleted(call.table(), call.id());
  std::erase_if(chosen, [&](const auto& entry) {
    const auto& name = entry.first;
    // One that is still being deleted has no record yet.
    return name.first != version.value_or(name.first)
           || !call.table().deleted.records().contains(name);
  });
  for (const auto& [name, record] : chosen)
    if (const auto& labels = record.spec().app().labels();
        labels.contains(owner_label)
        && std::chrono::milliseconds{call.now() - name.first}
             < moving_volumes_hold)
      return message_response(
        409, held_for_owner(name.second, labels.at(owner_label)));
  json_array forgotten;
  for (const auto& [name, record] : chosen) {
    forgotten.emplace_back(
      deletion_view(record).set("deletedAt", format_time(name.first)));
    if (!call.dry_run())
      call.commands.forget_deleted(name);
  }
  if (forgotten.empty())
    return message_response(404, "There is nothing to forget of '" + call.id()
                                   + "'; see `agora app deleted`");
  return json_response(json_object{{"deleted", std::move(forgotten)}});
}

http_response explain_missing(const api_call& call) {
  std::optional<timestamp> last;
  for (const auto& [name, record] : call.table().deleted.records())
    if (record.has_spec() && name.second == call.id())
      last = name.first;
  return !last
           ? not_found("App", call.id())
           : message_response(
             404, "App '" + call.id() + "' does not exist: it was deleted at "
                    + format_time(*last)
                    + ", and `agora app restore` brings it back");
}

std::string explain_restore(const api_call& call, const std::string& id) {
  const auto& record = call.table().reservations.at(id);
  if (!record.restoring() || record.state() == ReservationRecord::RELEASING)
    return {};
  auto start = "Reservation " + id + " on agent "
               + record.place().agent_id().value() + " ("
               + record.place().hostname() + ") ";
  if (call.view.reservations.lacks_volumes(id))
    return start
           + "cannot be restored, because that agent or a volume is gone; "
             "`agora app wipe` starts it anew.";
  std::string disks;
  for (const auto& volume : record.disk_volumes())
    if (volume.disk().has_source())
      disks += (disks.empty() ? ", on " : " and ") + disk_name_of(volume);
  if (record.resources().empty())
    return start
           + "is restored when that agent has set the data aside, and is "
             "offered with disk for its volumes"
           + disks + ".";
  return start
         + "has not run since it was restored. If its data is gone, `agora app "
           "wipe` starts it anew.";
}

} // namespace agora::service
