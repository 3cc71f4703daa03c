// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/volume/volume_requests.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/planning/volumes/move_requests.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "tools/agora/client/planning_access.hpp"

#include <algorithm>
#include <thread>

namespace agora {

namespace {

/// Whether the agent has the volumes that the request makes, and not those
/// that it replaces.
bool has_volume_changed(cluster_client& masters,
                        const session::ChangeResources& change) {
  auto list = list_volumes(masters);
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

result<session::VolumeList> list_volumes(cluster_client& masters) {
  return planning::list_volumes(calls_of(masters));
}

status change_named_volume(cluster_client& masters,
                           const session::ToolRequest& request) {
  constexpr int attempts_limit = 6;
  for (int attempts = 1;; ++attempts) {
    auto answer = masters.ask(request);
    if (answer || has_volume_changed(masters, request.change_resources()))
      return {};
    // A destroyed volume keeps its id until the agent has removed the data.
    auto code = code_of(answer.error());
    if (attempts == attempts_limit
        || (code != errc::timeout && code != errc::already_exists))
      return answer.error();
    std::this_thread::sleep_for(std::chrono::milliseconds{50 << attempts});
  }
}

std::vector<std::string> volume_states(cluster_client& masters,
                                       const json_value& explanation) {
  std::set<std::string> shared;
  for (const auto& name : explanation["volumes"].items())
    shared.insert(persistence_id_of(name.text()));
  std::vector<std::string> lines;
  if (auto list = list_volumes(masters))
    for (const auto& one : list->volumes())
      if (const auto& id = volume_id(one);
          !one.state().empty() && role_of(one) == explanation["role"].text()
          && (shared.contains(id)
              || service::parse_task_id(id).service
                   == explanation["id"].text()))
        lines.push_back("Volume " + id + ": " + one.state() + ".");
  return lines;
}

} // namespace agora
