// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/unkept_table.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/service/model/image_volumes.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

bool keeps_data_of_image(const service_entry& service) {
  const auto* spec = service.target();
  if (spec == nullptr)
    return false;
  const auto& container = spec->app().container();
  auto keeps_data = [](const HostVolume& one) {
    return (one.has_shared() || one.has_external()) && one.mode() != "RO";
  };
  return (is_resident(spec->app())
          || std::ranges::any_of(container.host_volumes(), keeps_data))
         && (!container.docker().image().empty()
             || std::ranges::any_of(spec->pod().containers(),
                                    &Container::has_image));
}

bool minds_unkept_data(const service_entry& service) {
  const auto* spec = service.target();
  // With a volume, `discardVolumes` may be left over from the release that has
  // added it, and must not hide that its path is wrong.
  return keeps_data_of_image(service)
         || (spec != nullptr && !spec->has_pod() && has_image(spec->app())
             && !discards_volumes(spec->app()));
}

void unkept_table::take(const v1::Usage& answer, timestamp now) {
  for (const auto& task : answer.tasks())
    by_task_[task.task_id().value()]
      = {now, {task.unkept_paths().begin(), task.unkept_paths().end()}};
}

void unkept_table::expire(timestamp now) {
  constexpr timestamp reading_ttl = 120'000;
  std::erase_if(by_task_, [&](const auto& entry) {
    return std::abs(now - entry.second.received_at) > reading_ttl;
  });
}

const std::vector<std::string>*
unkept_table::paths_of(const std::string& id, const instance& which) const {
  for (const auto& task : which.record.tasks())
    if (auto found = by_task_.find(task_id_of(id, task));
        found != by_task_.end() && !found->second.paths.empty())
      return &found->second.paths;
  return nullptr;
}

std::string unkept_table::problem_of(const service_entry& service) const {
  if (!minds_unkept_data(service))
    return {};
  for (const auto& [id, which] : service.instances)
    if (const auto* paths = paths_of(id, which))
      return "it writes to " + join_words(*paths, " and ")
             + ", a VOLUME of its image that no volume covers; that data is in "
               "no backup of files, and stays behind when the task moves";
  return {};
}

bool unkept_table::is_pending(const service_entry& service,
                              timestamp now) const {
  constexpr timestamp answer_timeout = 4'000;
  if (!keeps_data_of_image(service))
    return false;
  for (const auto& [id, one] : service.instances)
    for (const auto& task : one.record.tasks()) {
      auto ready_at = std::max(one.record.started_at(), task.first_success());
      auto found = by_task_.find(task_id_of(id, task));
      if (task.state() == v1::TASK_RUNNING
          && std::abs(now - ready_at) < answer_timeout
          && (found == by_task_.end() || found->second.received_at < ready_at))
        return true;
    }
  return false;
}

} // namespace agora::service
