// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/volume_locks.hpp"

#include <algorithm>

namespace agora {

bool volume_locks::is_free(const volume_list& volumes) const {
  for (const auto& wanted : volumes)
    for (const auto& holder : held_)
      for (const auto& held : holder.second)
        if (held.directory == wanted.directory
            && !(held.shared && wanted.shared))
          return false;
  return true;
}

void volume_locks::hold(const container_id& user, volume_list volumes) {
  if (!volumes.empty())
    held_[user] = std::move(volumes);
}

void volume_locks::acquire(const container_id& user, volume_list volumes,
                           time_point deadline, continuation go) {
  if (!is_free(volumes))
    return waiting_.push_back(
      {user, std::move(volumes), deadline, std::move(go)});
  hold(user, std::move(volumes));
  go(true);
}

bool volume_locks::finish_one(
  bool acquired, const std::function<bool(const waiter&)>& is_over) {
  auto found = std::ranges::find_if(waiting_, is_over);
  if (found == waiting_.end())
    return false;
  auto next = std::move(*found);
  waiting_.erase(found);
  if (acquired)
    hold(next.user, std::move(next.volumes));
  next.go(acquired);
  return true;
}

void volume_locks::release(const container_id& user, volume_list kept) {
  auto goes_on = held_.erase(user) > 0;
  hold(user, std::move(kept));
  while (goes_on)
    goes_on = finish_one(true, [this](const waiter& one) {
      return is_free(one.volumes);
    });
}

bool volume_locks::cancel(const container_id& user) {
  return finish_one(false, [&](const waiter& one) {
    return one.user == user;
  });
}

void volume_locks::expire(time_point now) {
  for (auto goes_on = true; goes_on;)
    goes_on = finish_one(false, [now](const waiter& one) {
      return one.deadline <= now;
    });
}

} // namespace agora
