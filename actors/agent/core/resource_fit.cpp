// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/resource_fit.hpp"

#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"
#include "runtime/validation/task_states.hpp"

#include <set>
#include <string>
#include <utility>

namespace agora {

status check_tasks_fit(const agent_checkpoint& stored,
                       const v1::AgentInfo& info,
                       const std::function<bool(const std::string&)>& is_over) {
  auto total = resources_from_wire(info.resources());
  if (!total)
    return total.error();
  auto before = resources_from_wire(stored.identity.info().resources());
  if (!before || total->contains(*before))
    return {};
  std::set<std::pair<std::string, std::string>> ended;
  for (const auto& record : stored.statuses)
    if (is_terminal(record.status().state()))
      ended.emplace(record.framework_id(), record.status().task_id().value());
  resources used;
  // What is invalid, or overlaps, was refused or is an orphan: the master
  // decides about those.
  auto add = [&](const auto& holder) {
    if (auto amount = resources_from_wire(holder.resources()))
      static_cast<void>(used.add(unconverted(without_shared(*amount))));
  };
  for (const auto& task : stored.tasks)
    if (!ended.contains({task.framework_id(), task.info().task_id().value()})
        && !is_over(task.container_id()))
      add(task.info());
  for (const auto& executor : stored.executors)
    if (!is_over(executor.container_id()))
      add(executor.info());
  // Only what the agent had can be missing now.
  used = used.intersected(*before);
  if (total->contains(used))
    return {};
  return fail(errc::invalid_config,
              "resources: the tasks of this agent do not fit: "
                + describe_shortfall(used, *total)
                + "; start it with enough until they have ended");
}

} // namespace agora
