// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/volume/volume_requests.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/planning/volumes/move_requests.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/resources/reservations.hpp"
#include "tools/agora/client/planning_access.hpp"

namespace agora {

result<session::VolumeList> list_volumes(cluster_client& masters) {
  return planning::list_volumes(calls_of(masters));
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
