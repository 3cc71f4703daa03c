// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/unkept_guard.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"

namespace agora::service {

namespace {

/// `agora up` changes the rules of an older project only if it is told to.
bool takes_project_rules(const Spec* running, const App& app) {
  return running != nullptr && !running->app().has_docker_rules()
         && app.has_docker_rules() && app.labels().contains("compose.project");
}

} // namespace

void unkept_guard::review(const service_entry& service) {
  if (!minds_unkept_data(service))
    return;
  auto config = service.target()->config();
  auto& known = watched_.try_emplace(service.id, config).first->second;
  if (std::exchange(known, config) != config)
    usage_table{}.ask({&service.instances}, context_.commits);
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
        && which.is_running() && !record.stopping()
        && !takes_project_rules(service.find_config(record.config()),
                                release.app()))
      return "this release would discard what " + service.id
             + " has written to " + join_words(*paths, " and ")
             + ", a VOLUME of its image. If that data must stay, save it with "
               "`agora cp` and mount a volume there. Then set `discardVolumes: "
               "true`, in Compose below `x-agora`";
  }
  return {};
}

} // namespace agora::service
