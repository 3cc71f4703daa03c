// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/unkept_guard.hpp"

#include "actors/frameworks/service/model/image_volumes.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/state/predecessor.hpp"
#include "runtime/base/words.hpp"

namespace agora::service {

void unkept_guard::review(const service_entry& service) {
  if (minds_unkept_data(service))
    watched_.insert(service.id);
}

void unkept_guard::ask_if_due() {
  // Rarer than the autoscaler's rounds, because most apps have an image.
  auto pause = 3 * rounds_.interval();
  // A deadline that is further away comes from a step of the clock.
  if (watched_.empty()
      || (context_.now < due_at_ && due_at_ <= context_.now + pause))
    return;
  std::erase_if(watched_, [&](const std::string& id) {
    const auto* service = context_.table.find(id);
    return service == nullptr || !minds_unkept_data(*service);
  });
  std::vector<const instance_map*> all;
  all.reserve(watched_.size());
  for (const auto& id : watched_)
    all.push_back(&context_.table.find(id)->instances);
  rounds_.ask(all, context_.commits);
  readings_.expire(context_.now);
  due_at_ = context_.now + pause;
}

void unkept_guard::take(const v1::Usage& answer) {
  // Others ask too, and only a round forgets what ended tasks have said.
  if (watched_.empty())
    return;
  readings_.take(answer, context_.now);
  for (const auto& task : answer.tasks()) {
    auto name = parse_task_id(task.task_id().value());
    if (auto* service = context_.table.find(name.service);
        service != nullptr && service->instances.contains(name.instance))
      service->instances.at(name.instance).has_retainable_data
        = task.retains_unkept() && !task.unkept_paths().empty();
  }
}

void unkept_guard::check_change(const service_change& change,
                                findings& found) const {
  for (const auto& [id, spec] : change.services) {
    const auto* service = context_.table.find(id);
    // A rollback or a scale names an earlier configuration, and must not wait.
    if (service == nullptr || !spec || spec->config() != spec->version())
      continue;
    auto objection = objection_to(*service, *spec);
    found.require(objection.empty(), "/discardVolumes", objection);
  }
}

std::string unkept_guard::objection_to(const service_entry& service,
                                       const Spec& release) const {
  if (release.has_pod() || discards_volumes(release.app()))
    return {};
  for (const auto& [id, which] : service.instances) {
    const auto& record = which.record;
    if (const auto* paths = readings_.paths_of(id, which);
        paths != nullptr && record.config() != release.config()
        && which.is_running() && !record.stopping()
        && !inherits_data(service, which, release.app()))
      return "this release would start without what " + service.id
             + " has written to " + join_words(*paths, " and ")
             + ", a VOLUME of its image. If that data must stay, save it with "
               "`agora cp` and mount a volume there. Then set `discardVolumes: "
               "true`, in Compose below `x-agora`, and remove it after that "
               "release";
  }
  return {};
}

} // namespace agora::service
