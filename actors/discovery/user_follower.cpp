// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/user_follower.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/private_file.hpp"

#include <fstream>

namespace agora::discovery {

namespace {

/// A tenant's scheduler could otherwise name another's secret, and try its
/// passwords.
std::set<users_secret> own_secrets(const pool& which) {
  constexpr size_t role_bytes = 256;
  std::set<users_secret> secrets;
  for (const auto& entry : which.backends)
    for (const auto& rule : entry.second.routing.settings.access)
      if (rule.users && rule.users->first.size() <= role_bytes
          && is_within_role(rule.users->first, which.tenant))
        secrets.insert(*rule.users);
  return secrets;
}

std::set<users_secret>
all_secrets(const std::map<std::string, std::set<users_secret>>& by_pool) {
  std::set<users_secret> all;
  for (const auto& entry : by_pool)
    all.insert(entry.second.begin(), entry.second.end());
  return all;
}

} // namespace

user_follower::user_follower(std::filesystem::path file,
                             std::shared_ptr<const https::link_slot> masters)
  : leader_(std::move(masters)), file_(std::move(file)) {
  if (std::ifstream stored{file_}; !stored || !known_.ParseFromIstream(&stored))
    known_.Clear();
}

bool user_follower::poll(const pool_changes& changes) {
  auto before = wanted_;
  want(changes);
  auto is_stale = wanted_ != before;
  if (is_stale)
    leader_.hurry();
  auto response = wanted_.empty() ? std::nullopt : leader_.step([this] {
    https::Request request;
    for (const auto& [role, name] : all_secrets(wanted_)) {
      auto& item = *request.mutable_read_users()->add_items();
      item.set_role(role);
      item.set_secret(name);
    }
    return request;
  });
  // What was true before a pause may since have lost a user.
  if (is_stale && wanted_.empty())
    response.emplace();
  if (response
      && response->users().SerializeAsString() != known_.SerializeAsString()) {
    take(response->users());
    is_stale = true;
  }
  if (!is_stale)
    return false;
  auto old = std::exchange(lists_, {});
  read_wanted_lists();
  return lists_ != old;
}

void user_follower::want(const pool_changes& changes) {
  for (const auto& [name, changed] : changes)
    if (auto own = changed ? own_secrets(*changed) : std::set<users_secret>{};
        own.empty())
      wanted_.erase(name);
    else
      wanted_[name] = std::move(own);
}

void user_follower::take(https::UserLists answer) {
  known_ = std::move(answer);
  if (auto bad = write_private_file(file_, known_.SerializeAsString()))
    logfmt::warn("users not stored reason={}", text_of(bad));
}

void user_follower::read_wanted_lists() {
  auto wanted = all_secrets(wanted_);
  problems_.clear();
  for (const auto& one : known_.items()) {
    const users_secret secret{one.role(), one.secret()};
    if (!wanted.contains(secret))
      continue;
    if (auto users = parse_user_list(one.text()))
      lists_[secret] = std::move(*users);
    else
      problems_[secret]
        = one.has_problem() ? one.problem() : text_of(users.error());
  }
}

void user_follower::report(pool_findings& findings) const {
  using catalog::Finding;
  for (const auto& [name, secrets] : wanted_)
    for (const auto& secret : secrets)
      if (auto problem = problems_.find(secret); problem != problems_.end())
        findings[name].push_back({Finding::NOTE,
                                  "a path is closed: " + problem->second, -1,
                                  codes::route_refused});
      else if (!lists_.contains(secret))
        findings[name].push_back(
          {Finding::NOTE,
           "a path is closed until the leader sends the secret "
             + secret.second,
           -1, codes::not_routed});
}

} // namespace agora::discovery
