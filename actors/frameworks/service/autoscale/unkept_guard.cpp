// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/unkept_guard.hpp"

#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>

namespace agora::service {

void unkept_guard::review(const service_entry& service) {
  if (!minds_unkept_data(service))
    return;
  auto config = service.target()->config();
  auto [known, is_new] = watched_.try_emplace(service.id, watch{config, {}});
  if (is_new && !service.instances.empty())
    known->second.found_at = context_.now;
  if (std::exchange(known->second.config, config) != config)
    usage_table{}.ask({&service.instances}, context_.commits);
}

bool unkept_guard::awaits_readings(
  const service_entry& service, const std::vector<std::string>& stopped) const {
  // Enough for a third round, in case the agent has yet to register.
  constexpr timestamp answer_timeout = 15'000;
  auto known = watched_.find(service.id);
  const auto* release = service.target();
  if (known == watched_.end() || release == nullptr || release->has_pod()
      || discards_volumes(release->app()))
    return false;
  const auto& found_at = known->second.found_at;
  return found_at && std::abs(context_.now - *found_at) < answer_timeout
         && std::ranges::any_of(stopped, [&](const std::string& id) {
              const auto& which = service.instances.at(id);
              const auto* running = service.find_config(which.record.config());
              return running != nullptr && has_image(running->app())
                     && running->config() != release->config()
                     && which.is_running() && !readings_.knows(id, which);
            });
}

void unkept_guard::ask_if_due() {
  // Rarer than the autoscaler's rounds, because most apps have an image.
  auto pause = 3 * rounds_.interval();
  // A deadline that is further away comes from a step of the clock.
  if (watched_.empty()
      || (context_.now < due_at_ && due_at_ <= context_.now + pause))
    return;
  std::erase_if(watched_, [&](const auto& entry) {
    const auto* service = context_.table.find(entry.first);
    return service == nullptr || !minds_unkept_data(*service);
  });
  std::vector<const instance_map*> all;
  all.reserve(watched_.size());
  for (const auto& entry : watched_)
    all.push_back(&context_.table.find(entry.first)->instances);
  rounds_.ask(all, context_.commits);
  readings_.expire(context_.now);
  due_at_ = context_.now + pause;
}

void unkept_guard::take(const v1::Usage& answer) {
  // Others ask too, and only a round forgets what ended tasks have said.
  if (watched_.empty())
    return;
  readings_.take(answer, context_.now);
  std::set<std::string> writers;
  for (const auto& task : answer.tasks())
    if (!task.unkept_paths().empty())
      writers.insert(parse_task_id(task.task_id().value()).service);
  for (const auto& id : writers) {
    const auto* service = context_.table.find(id);
    // Without an original, a rollback would delete the service.
    if (service == nullptr || service->target() == nullptr
        || !service->record.has_original())
      continue;
    const auto* release = context_.table.blocker_of(*service);
    if (release == nullptr
        || release->record.version() != service->target()->config())
      continue;
    if (auto objection = objection_to(*service, *service->target());
        !objection.empty()) {
      findings ignored;
      deployments_.roll_back(std::string{release->id},
                             {codes::rolled_back, objection}, ignored);
    }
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
        && which.is_running() && !record.stopping())
      return "this release would discard what " + service.id
             + " has written to " + join_words(*paths, " and ")
             + ", a VOLUME of its image. If that data must stay, save it with "
               "`agora cp` and mount a volume there. Then set `discardVolumes: "
               "true`, in Compose below `x-agora`, and remove it after that "
               "release";
  }
  return {};
}

} // namespace agora::service
