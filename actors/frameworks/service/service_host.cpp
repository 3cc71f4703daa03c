// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/service_host.hpp"

#include "actors/frameworks/service/api/service_api.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/messaging/seen_masters.hpp"

namespace agora::service {

kit::host_options service_host_options(kit::node_description node,
                                       service_scope scope,
                                       std::chrono::milliseconds drain_timeout,
                                       master_queries queries) {
  using capability = v1::FrameworkInfo::Capability;
  node.header_prefix = "X-Marathon-";
  scope.name = node.name;
  auto driver = kit::host_driver_options(
    std::string{service_key_prefix} + node.name, node);
  driver.info.mutable_labels()->add_labels()->set_key(
    std::string{own_catalog_label});
  for (auto type :
       {capability::PARTITION_AWARE, capability::TASK_KILLING_STATE,
        capability::GPU_RESOURCES, capability::RESERVATION_REFINEMENT,
        capability::SHARED_RESOURCES, capability::REGION_AWARE,
        capability::DRAIN_AWARE, capability::ISOLATED, capability::PORT_HISTORY,
        capability::LAUNCH_PROGRESS, capability::AGENT_FEATURES,
        capability::DISK_SOURCES, capability::VOLUME_MOVES})
    driver.info.add_capabilities()->set_type(type);
  auto masters = [given = node.masters] {
    std::vector<std::string> all;
    if (auto parsed = parse_addresses(given))
      for (const auto& master : with_seen_masters(std::move(*parsed)))
        all.push_back(to_string(master));
    return all;
  };
  auto make = [scope, drain_timeout, masters,
               queries = std::move(queries)](uint64_t seed) {
    auto machine = std::make_unique<service_machine>(seed, scope, drain_timeout,
                                                     masters, queries.retained);
    auto api
      = std::make_unique<service_api>(*machine, machine->new_epoch(), queries);
    return kit::hosted_scheduler{std::move(machine), std::move(api)};
  };
  return {std::move(node), std::move(driver), std::move(make)};
}

} // namespace agora::service
