// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/operator/agent_access.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/private_values.hpp"
#include "runtime/security/project_access.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <set>

namespace agora {

namespace {

/// @param place The elements of FRAMEWORK/TASK/CONTAINER/FILE, as far as given.
bool is_project_file(const project_scope& project,
                     const std::vector<std::string>& place) {
  if (place.size() < 2)
    return false;
  // Other files may have what an administrator has given the app, or the keys
  // of a repository. `cp` asks whether the token may enter the task.
  constexpr size_t file_depth = 4;
  auto is_log = place.size() < file_depth || place.back().starts_with("stdout")
                || place.back().starts_with("stderr");
  // A pod's files are also below its executor, whose id is that of its
  // instance.
  return is_log
         && (project.has_task(place[1]) ? place.size() <= file_depth
                                        : project.has_task(place[1] + ".pod"));
}

/// Whether it is a sandbox itself, or the output of its task or of a task of
/// its group. Other files have what a definition's `files`, an upload or a
/// volume holds.
bool is_viewers_file(const std::vector<std::string>& place) {
  constexpr size_t root_depth = 3;
  if (place.size() <= root_depth)
    return true;
  auto name = place.back().substr(0, place.back().find('.'));
  return (name == "stdout" || name == "stderr")
         && (place.size() == root_depth + 1
             || (place.size() == root_depth + 3
                 && place[root_depth] == "tasks"));
}

} // namespace

void sandbox_owners::note(const v1::FrameworkInfo& framework) {
  constexpr size_t frameworks_limit = 100'000;
  auto [place, is_new] = scopes_.insert_or_assign(
    path_element(framework.id().value()), scope_of(framework));
  if (is_new)
    order_.push_back(place->first);
  if (order_.size() > frameworks_limit) {
    scopes_.erase(order_.front());
    order_.pop_front();
  }
}

status sandbox_owners::authorize_read(const principal_ptr& who,
                                      const std::string& directory) const {
  auto place = split_words(directory, "/");
  auto found = scopes_.find(place.empty() ? "" : place[0]);
  if (auto project = project_of(who);
      project && (found == scopes_.end() || !is_project_file(project, place)))
    return outside_of(project);
  return authorize_in_project(
    who.get(), is_viewers_file(place) ? permission::view : permission::operate,
    found != scopes_.end() ? found->second : "");
}

status authorize_executor(const principal_ptr& who,
                          const held_executor* executor) {
  // It was started before its agent became secure.
  if (who && who->level() == session::Principal::ANONYMOUS
      && executor != nullptr && !executor->has_token)
    return {};
  if (auto bad = authorize(who, permission::execute);
      bad || !is_authenticated(who))
    return bad;
  if (executor != nullptr && executor->container.text() == who->container_id())
    return {};
  return fail(errc::permission_denied,
              "the token is that of another container");
}

void restrict_view(const principal_ptr& who, session::AgentView& view) {
  if (!sees_private_values(who))
    hide_private_values(view);
  auto project = project_of(who);
  if (scope_of(who).empty() && !project)
    return;
  auto drop = [](auto* list, auto is_hidden) {
    list->erase(std::remove_if(list->begin(), list->end(), is_hidden),
                list->end());
  };
  auto is_foreign = [&](std::string_view role) {
    return static_cast<bool>(
      authorize_in_project(who.get(), permission::view, role));
  };
  drop(view.mutable_info()->mutable_resources(), [&](const auto& one) {
    return !one.reservations().empty()
           && (project || is_foreign(one.reservations().rbegin()->role()));
  });
  drop(view.mutable_frameworks(), [&](const auto& one) {
    return is_foreign(scope_of(one));
  });
  std::set<std::string> shown;
  for (const auto& framework : view.frameworks())
    shown.insert(framework.id().value());
  drop(view.mutable_tasks(), [&](const auto& one) {
    return !shown.contains(one.summary().framework_id().value())
           || !project.has_task(one.summary().task_id().value());
  });
  std::set<std::string> executors;
  for (const auto& task : view.tasks())
    executors.insert(task.summary().executor_id().value());
  drop(view.mutable_executors(), [&](const auto& one) {
    return !shown.contains(one.info().framework_id().value())
           || (project
               && !executors.contains(one.info().executor_id().value()));
  });
  // A root's roles name its tenants.
  if (project)
    for (auto& framework : *view.mutable_frameworks())
      drop(framework.mutable_roles(), is_foreign);
}

} // namespace agora
