// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/credential_table.hpp"

#include "actors/master/access/login_planner.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <charconv>

namespace agora {

namespace {

/// Hexadecimal, of the seconds since the Unix epoch.
constexpr size_t time_digits = 9;

int64_t whole_seconds(int64_t nanoseconds) {
  return nanoseconds / 1'000'000'000;
}

int64_t seconds_of_token_id(const std::string& id) {
  int64_t made = 0;
  std::from_chars(id.data(), id.data() + std::min(id.size(), time_digits), made,
                  16);
  return made;
}

bool token_predates(const std::string& id, int64_t time_ns) {
  return seconds_of_token_id(id) < whole_seconds(time_ns) - 1;
}

status not_valid(const std::string& why) {
  return fail(errc::unauthenticated, why);
}

status wrong_token() {
  return not_valid(std::string{"the token is wrong, or "}
                   + codes::foreign_cluster_mark);
}

/// Many answers carry the list, so it is limited: nodes first, then the newest.
std::vector<std::string> list_revoked_servers(const access_table& access) {
  constexpr size_t servers_limit = 1'000;
  std::vector<const session::AccessRecord*> all;
  for (const auto& [key, record] : access.range(access_keys::revoked))
    if (record.revoked().find(':') == std::string::npos
        && !record.revoked().starts_with("join-"))
      all.push_back(&record);
  std::ranges::sort(all, std::greater{}, [](const auto* record) {
    const auto& id = record->revoked();
    return std::pair{id.starts_with("agent-") || id.starts_with("master-"),
                     record->at_ns()};
  });
  std::vector<std::string> names(std::min(all.size(), servers_limit));
  for (size_t i = 0; i < names.size(); ++i)
    names[i] = all[i]->revoked();
  return names;
}

} // namespace

std::string make_token_id(wall_time now) {
  std::string time(time_digits, '0');
  auto seconds = whole_seconds(to_nanoseconds(now));
  for (auto at = time.rbegin(); at != time.rend(); ++at, seconds /= 16)
    *at = "0123456789abcdef"[seconds % 16];
  return time + encode_hex(secure_random(4)).substr(1);
}

std::string scheduler_token_id(const std::string& framework,
                               const std::string& task) {
  return "scheduler-"
         + encode_hex(sha256_of(framework + "/" + task).substr(0, 8));
}

const framework_record* framework_run_by(const task_record& task) {
  if (task.framework->children.empty() || !is_scheduler_role(task.role.text()))
    return nullptr;
  for (const auto& [name, child] : task.framework->children)
    if (child->lineage && child->lineage->scheduler_role() == task.role.text())
      return child;
  return nullptr;
}

credential_table::credential_table(const cluster_state& state, bool is_current)
  : is_current_(is_current),
    has_key_(state.access().find(access_keys::key) != nullptr),
    as_of_ns_(state.last_proposed_ns()),
    revoked_servers_(list_revoked_servers(state.access())) {
  for (const auto& [key, record] : state.access().range(access_keys::tokens))
    tokens_.emplace(record.token().principal().id(), record.token());
  for (const auto& [key, record] : state.access().range(access_keys::revoked))
    revoked_.insert(record.revoked());
  for (const auto& [key, record] : state.access().range(access_keys::policies))
    if (!record.policy().users().empty())
      users_[record.policy().role()].assign(record.policy().users().begin(),
                                            record.policy().users().end());
  state.for_each_framework([&](const framework_record& parent) {
    if (!parent.children.empty())
      for (const auto& [id, task] : parent.tasks)
        if (const auto* child = framework_run_by(task);
            child != nullptr && !task.terminal())
          schedulers_.emplace(
            scheduler_token_id(child->id.text(), std::string{id}),
            task.agent->node);
    return true;
  });
}

void credential_table::note_ended_tokens(const credential_table& earlier) {
  ended_ = earlier.ended_;
  for (const auto& [id, token] : earlier.tokens_)
    if (!tokens_.contains(id))
      ended_.insert(id);
  std::erase_if(ended_, [&](const auto& id) {
    return token_predates(id, as_of_ns_);
  });
}

bool credential_table::lacks(const session::Principal& holder) const {
  auto found = tokens_.find(holder.id());
  return has_key_ && !revoked_.contains(holder.id())
         && (found == tokens_.end()
             || !std::ranges::equal(found->second.principal().hosts(),
                                    holder.hosts()));
}

status credential_table::unknown(const std::string& id, wall_time now) const {
  constexpr int64_t skew_seconds = 3600;
  auto latest = whole_seconds(to_nanoseconds(now)) + skew_seconds;
  auto may_be_newer = !token_predates(id, as_of_ns_) && !ended_.contains(id)
                      && seconds_of_token_id(id) <= latest;
  if (!has_key_ || (!is_current_ && may_be_newer))
    return fail(errc::not_leader,
                "this master does not know the token yet, and does not lead");
  return wrong_token();
}

status credential_table::check_claims(const session::Principal& claims,
                                      wall_time now) const {
  if (claims.is_login())
    return check_login(claims, now);
  auto is_node = claims.level() == session::Principal::AGENT
                 || claims.level() == session::Principal::MASTER;
  if (revoked_.contains(claims.id()))
    return not_valid((is_node ? "the certificate of " : "the token ")
                     + claims.id() + " was revoked");
  if (claims.has_expires_ns() && claims.expires_ns() <= to_nanoseconds(now))
    return not_valid("the token " + claims.id() + " has expired");
  if (claims.is_stored() && !tokens_.contains(claims.id()))
    return unknown(claims.id(), now);
  return claims.has_framework_id() ? check_scheduler(claims) : status{};
}

status credential_table::check_login(const session::Principal& claims,
                                     wall_time now) const {
  if (revoked_.contains(claims.id()))
    return login_refusal("was revoked");
  if (claims.expires_ns() <= to_nanoseconds(now))
    return login_refusal("has expired");
  if (tokens_.contains(claims.id()))
    return {};
  auto why = unknown(claims.id(), now);
  return code_of(why) == errc::not_leader ? why : login_refusal("has ended");
}

status
credential_table::check_scheduler(const session::Principal& claims) const {
  // Tokens from before version 13 have their framework's id as their own.
  auto id = scheduler_token_id(claims.framework_id(), claims.task_id());
  auto found = schedulers_.find(id);
  if (found != schedulers_.end() && revoked_.contains(found->second))
    return not_valid(
      "the token is that of a scheduler whose agent was revoked");
  if (revoked_.contains(id))
    return not_valid("the token " + id + " was revoked");
  if (found == schedulers_.end())
    return fail(is_current_ ? errc::unauthenticated : errc::not_leader,
                "the token is that of a scheduler whose task does not run");
  return {};
}

result<session::Principal>
credential_table::check_token(const cluster_key& key, std::string_view token,
                              std::string_view audience, wall_time now) const {
  auto claims = verify_token(key.token_key(), token);
  if (auto id = id_of_stored_token(token)) {
    auto found = tokens_.find(*id);
    if (found == tokens_.end())
      return revoked_.contains(*id)
               ? not_valid("the token " + *id + " was revoked")
               : unknown(*id, now);
    if (is_same_secret(found->second.hash(), sha256_of(token)))
      claims = found->second.principal();
  }
  if (auto stated = claims_of_token(token); stated && stated->is_login()) {
    // An expired login is no longer stored, and still gets its reason.
    if (auto bad = check_login(*stated, now))
      return bad;
    if (is_token_of_login(tokens_.at(stated->id()), token))
      claims = std::move(stated);
  }
  if (!claims)
    return wrong_token();
  if (claims->has_audience() && claims->audience() != audience)
    return not_valid("the token is a ticket for another node");
  if (auto bad = check_claims(*claims, now))
    return bad;
  return std::move(*claims);
}

std::set<std::string>
credential_table::users_within(std::string_view role) const {
  auto nearest = role;
  while (!nearest.empty() && !users_.contains(std::string{nearest}))
    nearest = parent_role(nearest);
  std::set<std::string> all;
  for (const auto& [of, users] : users_)
    if (of == nearest || is_within_role(of, role))
      all.insert(users.begin(), users.end());
  return all;
}

} // namespace agora
