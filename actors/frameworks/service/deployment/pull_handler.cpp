// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/pull_handler.hpp"

#include "actors/frameworks/definition/launch/task_info.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "actors/frameworks/kit/task_end.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/deployment/image_pins.hpp"
#include "actors/frameworks/service/model/pinned_images.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp pull_call_pause = 1'000;
/// Silence is most likely a partition, which the master notices in time.
constexpr int unanswered_calls_limit = 120;

/// The app, or a pod's containers, as far as they have images.
std::vector<App> image_users(const Spec& spec) {
  std::vector<App> users;
  if (!spec.has_pod())
    users.push_back(spec.app());
  for (const auto& container : spec.pod().containers())
    users.push_back(container_app(spec, container));
  std::erase_if(users, [](const App& app) {
    return app.container().docker().image().empty();
  });
  return users;
}

bool has_local_volume(const App& app) {
  return is_resident(app) || !shared_volumes_of(app).empty();
}

/// Whether a successor would wait for the instance's end, and then pull on its
/// agent with its role's logins.
bool is_replaced_in_place(const service_entry& service, const instance& which,
                          const Spec& target) {
  const auto* own = service.find_config(which.record.config());
  return own != nullptr && own->config() != target.config() && !which.leaving
         && has_local_volume(own->app())
         && which.record.number() < target.app().instances()
         && own->app().role() == target.app().role()
         && std::ranges::none_of(service.instances, [&](const auto& entry) {
              const auto& other = entry.second;
              return other.record.config() == target.config()
                     && other.record.agent_id() == which.record.agent_id()
                     && other.is_running();
            });
}

/// One that has served when the pull began is kept through a bad moment too.
/// If the pull fails, nothing would take its place.
bool is_worth_keeping(const instance& which, const Spec& target,
                      timestamp now) {
  return which.next_images.config == target.config()
           ? which.is_active(target.app().unreachable_strategy(), now)
           : which.is_available() && !which.is_unknown();
}

v1::PullImage pull_of(const Spec& spec, const App& user) {
  auto task = task_info(user, {});
  add_image_pin(spec, user, task);
  v1::PullImage call;
  *call.mutable_container() = std::move(*task.mutable_container());
  return call;
}

} // namespace

std::optional<timestamp> pull_handler::hold_kills(service_entry& service,
                                                  const service_goal& goal,
                                                  rollout_plan& plan,
                                                  bool is_connected) {
  for (auto& [id, one] : service.instances)
    one.next_images.is_awaited = false;
  const auto* target = goal.target();
  if (target == nullptr || !goal.replaces || plan.available >= plan.wanted
      || !has_local_volume(target->app()))
    return std::nullopt;
  std::optional<timestamp> next;
  std::erase_if(plan.kill, [&](const std::string& id) {
    auto& one = service.instances.at(id);
    auto& progress = one.next_images;
    progress.is_awaited = is_replaced_in_place(service, one, *target)
                          && is_worth_keeping(one, *target, context_.now)
                          && pull(id, one, goal.versions.front(), is_connected);
    if (progress.is_awaited)
      next = kit::earliest({next, progress.ask_at});
    return progress.is_awaited;
  });
  return next;
}

bool pull_handler::pull(const std::string& id, instance& which,
                        const version_goal& target, bool is_connected) {
  auto& progress = which.next_images;
  if (progress.config != target.spec->config())
    progress = {target.spec->config()};
  auto users = image_users(*target.spec);
  auto task = std::ranges::find_if_not(which.record.tasks(), kit::has_ended,
                                       &InstanceRecord::Task::state);
  if (progress.pulled >= users.size() || task == which.record.tasks().end())
    return false;
  if (progress.ask_at > context_.now)
    return true;
  if (progress.request == 0 && target.delayed_until > context_.now) {
    // A user may end the delay.
    progress.ask_at
      = std::min(target.delayed_until, context_.now + pull_call_pause);
    return true;
  }
  progress.unanswered = is_connected ? progress.unanswered + 1 : 0;
  if (progress.unanswered > unanswered_calls_limit)
    return false;
  if (progress.request == 0) {
    progress.request = last_request_
      = std::max<uint64_t>(last_request_ + 1, context_.now);
    progress.image = users[progress.pulled].container().docker().image();
  }
  auto call = pull_of(*target.spec, users[progress.pulled]);
  call.mutable_task_id()->set_value(task_id_of(id, *task));
  call.set_request(progress.request);
  context_.commits.call(calls::pull_image(std::move(call)));
  progress.ask_at = context_.now + pull_call_pause;
  return true;
}

void pull_handler::take_result(const v1::ImagePull& result) {
  auto name = parse_task_id(result.task_id().value());
  auto* service = context_.table.find(name.service);
  if (service == nullptr || !service->instances.contains(name.instance))
    return;
  auto& one = service->instances.at(name.instance);
  auto& progress = one.next_images;
  const auto* target = service->target();
  if (progress.request != result.request() || target == nullptr
      || progress.config != target->config())
    return;
  constexpr size_t detail_bytes = 100;
  progress.unanswered = 0;
  progress.detail.clear();
  if (result.state() == v1::ImagePull::PULLING) {
    progress.detail = valid_utf8(result.message().substr(0, detail_bytes));
    return;
  }
  progress.request = 0;
  context_.changed.insert(service->id);
  if (result.state() == v1::ImagePull::FAILED)
    return instances_.note_failed_pull(*service, one, result);
  ++progress.pulled;
  progress.ask_at = 0;
  // With the digest, the successor does not even ask the registry.
  pin_image(context_.table, *service, progress.config, progress.image,
            result.image_digest());
}

bool is_kept_for_pull(const service_entry& service) {
  return std::ranges::any_of(service.instances, [](const auto& entry) {
    return entry.second.next_images.is_awaited;
  });
}

std::string explain_pull(const service_entry& service) {
  for (const auto& [id, one] : service.instances)
    if (const auto& progress = one.next_images;
        progress.is_awaited && !one.record.stopping() && progress.request != 0)
      return "pulling image " + progress.image
             + (progress.detail.empty() ? "" : ", " + progress.detail)
             + ", before the old instance on " + one.record.host() + " stops";
  return {};
}

} // namespace agora::service
