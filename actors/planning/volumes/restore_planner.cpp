// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/volumes/restore_planner.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/planning/volumes/target_planner.hpp"
#include "runtime/contract/backup_jobs.hpp"

#include <algorithm>

namespace agora {

namespace {

bool is_volume(const session::VolumeList::Volume& one, const json_value& role,
               const json_value& id) {
  return volume_id(one) == id.text() && role_of(one) == role.text();
}

status assign_directories(const volume::Backup& chosen,
                          const restore_wish& wish, restore_plan& plan) {
  auto sources = match_volumes(
    chosen, wish.volumes,
    std::ranges::any_of(wish.reservations, [&](const auto& lineage) {
      return is_of_lineage(chosen, lineage);
    }));
  if (!sources)
    return sources.error();
  if (std::ssize(*sources) < chosen.volumes_size())
    plan.warnings.emplace_back(
      "that backup has more volumes than the app, and those are left out");
  std::string pairs;
  auto differs = false;
  for (const auto& one : wish.volumes) {
    const auto& name = (*sources)[one.persistence_id];
    differs |= name != one.name;
    if (name.empty())
      plan.warnings.push_back(
        "that backup lacks the volume " + one.name
        + (one.has_data ? ", which stays as it is" : ", which starts empty"));
    else
      pairs += one.persistence_id + "=" + name + " ";
    if (!name.empty() || !one.has_data)
      plan.wanted.add_volumes(one.persistence_id);
  }
  if (differs)
    plan.parameters.emplace_back("SOURCES", pairs);
  return {};
}

void demand_proof(const restore_order& order, const json_value& data,
                  volume::SetTransfer::Wanted& wanted) {
  using cluster::Transfer;
  constexpr double longest_proof_seconds = 1e9;
  auto is_dump = data["isDump"].is_true();
  if (!data["isIdle"].is_true() && (is_dump || !order.is_one_of_many)) {
    auto seconds = data["timeoutSeconds"].number();
    wanted.set_proof(is_dump ? Transfer::LOAD : Transfer::START);
    wanted.set_proof_ns(static_cast<int64_t>(
      std::min(seconds, longest_proof_seconds) * std::nano::den));
  }
}

} // namespace

restore_wish wish_of_instance(const std::string& app, const json_value& data,
                              const session::VolumeList& volumes) {
  restore_wish wish{{}, data["lineage"].text()};
  for (const auto& [name, id] : data["volumes"].members()) {
    restore_target own{name, id.text(), {}, false};
    for (const auto& one : volumes.volumes())
      if (is_volume(one, data["role"], id)) {
        own.data_id = one.data_id();
        own.has_data
          = !one.awaits_data() && (one.has_data_id() || one.has_used_bytes());
      }
    wish.volumes.push_back(std::move(own));
  }
  // Earlier releases stored only the job's lineage of a lost reservation.
  if (!wish.volumes.empty()
      && service::parse_task_id(wish.volumes[0].persistence_id).service == app)
    wish.reservations.push_back(wish.lineage);
  for (const auto& lineage : data["lineages"].items())
    wish.reservations.push_back(lineage.text());
  return wish;
}

session::VolumeList volumes_of_instance(const json_value& data,
                                        const session::VolumeList& all) {
  session::VolumeList found;
  for (const auto& one : all.volumes())
    for (const auto& [name, id] : data["volumes"].members())
      if (is_volume(one, data["role"], id))
        *found.add_volumes() = one;
  return found;
}

status check_loadable(const std::string& app, const json_value& data) {
  if (data["isDump"].is_true() && data["isIdle"].is_true())
    return fail(errc::conflict,
                "a dump is loaded into a running instance; wake " + app
                  + ", or run `agora app scale " + app + " 1`");
  return {};
}

json_object restore_plan::parameters_for(const cluster::Transfer& begun) const {
  auto all = parameters;
  if (begun.has_proof())
    all.emplace_back("RETURNS",
                     begun.source() == begun.target() || begun.source().empty()
                       ? backup_jobs::returns_in_place
                       : begun.source());
  all.insert(all.end(), {{"TRANSFER", begun.id()}, {"AGENT", begun.target()}});
  return all;
}

result<restore_plan> plan_restore(const restore_order& order,
                                  const json_value& data,
                                  const session::VolumeList& volumes) {
  const auto& chosen = order.backup;
  auto is_dump = data["isDump"].is_true();
  if ((chosen.form() == "command") != is_dump)
    return fail(errc::conflict,
                "that backup has the form " + chosen.form()
                  + "; give the app's `backup` that form first");
  restore_plan plan;
  plan.parameters = {{"APP", order.from}, {"BACKUP", chosen.id()}};
  plan.wanted.set_role(data["role"].text());
  plan.wanted.set_restores(true);
  plan.wanted.set_is_copy(order.from != order.app
                          || chosen.instance() != data["instance"].text());
  for (const auto& [name, id] : chosen.data_ids())
    plan.wanted.add_backed_up_ids(id);
  demand_proof(order, data, plan.wanted);
  if (chosen.has_tried_seconds() && !chosen.has_passed())
    plan.warnings.emplace_back("that backup has failed its last trial");
  auto own = volumes_of_instance(data, volumes);
  auto wish = wish_of_instance(order.app, data, own);
  if (is_dump) {
    for (const auto& one : wish.volumes)
      plan.wanted.add_volumes(one.persistence_id);
    return plan;
  }
  double size_mib = 0;
  for (const auto& one : own.volumes())
    size_mib += one.resource().scalar().value();
  if (size_mib > 0 && static_cast<double>(chosen.bytes() >> 20) > size_mib)
    plan.warnings.push_back(
      "that backup is larger than the volumes of " + order.app
      + ", which a quota of disk does not allow; deploy a larger size");
  if (auto bad = assign_directories(chosen, wish, plan))
    return bad;
  return plan;
}

} // namespace agora
