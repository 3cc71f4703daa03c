// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/operator/agent_access.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <set>

namespace agora {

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
  auto found = scopes_.find(directory);
  return authorize(who, permission::view,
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
  if (scope_of(who).empty())
    return;
  auto drop = [](auto* list, auto is_hidden) {
    list->erase(std::remove_if(list->begin(), list->end(), is_hidden),
                list->end());
  };
  auto is_foreign = [&](std::string_view role) {
    return static_cast<bool>(authorize(who, permission::view, role));
  };
  drop(view.mutable_info()->mutable_resources(), [&](const auto& one) {
    return !one.reservations().empty()
           && is_foreign(one.reservations().rbegin()->role());
  });
  drop(view.mutable_frameworks(), [&](const auto& one) {
    return is_foreign(scope_of(one));
  });
  std::set<std::string> shown;
  for (const auto& framework : view.frameworks())
    shown.insert(framework.id().value());
  drop(view.mutable_executors(), [&](const auto& one) {
    return !shown.contains(one.info().framework_id().value());
  });
  drop(view.mutable_tasks(), [&](const auto& one) {
    return !shown.contains(one.summary().framework_id().value());
  });
}

} // namespace agora
