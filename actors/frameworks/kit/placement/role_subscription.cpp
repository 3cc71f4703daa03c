// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/role_subscription.hpp"

#include "actors/scheduler/scheduler_calls.hpp"

#include <utility>

namespace agora::kit {

void role_subscription::resubscribed() {
  suppressed_.clear();
  to_revive_ = subscribed_;
}

std::vector<v1::scheduler::Call>
role_subscription::take_calls(role_set all, const role_set& wanted) {
  std::vector<v1::scheduler::Call> made;
  all.insert(base_);
  all.insert(wanted.begin(), wanted.end());
  if (all != subscribed_) {
    auto& update = made.emplace_back();
    update.set_type(v1::scheduler::Call::UPDATE_FRAMEWORK);
    update.mutable_update_framework()
      ->mutable_framework_info()
      ->mutable_roles()
      ->Assign(all.begin(), all.end());
    subscribed_ = std::move(all);
    resubscribed();
  }
  std::vector<std::string> suppress;
  std::vector<std::string> revive;
  for (const auto& role : subscribed_) {
    if (!wanted.contains(role)) {
      if (suppressed_.insert(role).second)
        suppress.push_back(role);
    } else if (suppressed_.erase(role) > 0 || to_revive_.contains(role)) {
      revive.push_back(role);
    }
  }
  to_revive_.clear();
  if (!suppress.empty())
    made.push_back(calls::suppress(suppress));
  if (!revive.empty())
    made.push_back(calls::revive(revive));
  return made;
}

} // namespace agora::kit
