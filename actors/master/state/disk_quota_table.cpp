// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/state/disk_quota_table.hpp"

#include "runtime/contract/restore_states.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/rules/role_rules.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace agora {

namespace {

using disk_use = session::UnrequestedDisk::Use;

/// In the order in which they get room. So a retained volume kills no task that
/// has not grown.
enum class disk_rank { granted, retained, growth, ended };

struct disk_claim {
  disk_rank rank;
  const agent_id* agent;
  disk_use* use;
  int64_t milli;
};

int64_t disk_milli(uint64_t bytes) {
  return static_cast<int64_t>((bytes >> 10U) * 1000 / 1024);
}

/// A review walks over all agents.
constexpr std::chrono::seconds disk_review_interval{1};

/// A tenant whose volumes fill its quota may still delete a tiny one.
constexpr uint64_t uncounted_retained_bytes = uint64_t{1} << 20;

bool is_valid_use(const agent_record& agent, const disk_use& use) {
  return agent.state != cluster::AGENT_GONE && !check_role_path(use.role());
}

/// A volume that is being restored is a reservation again.
bool is_retained(const agent_record& agent, const disk_use& use) {
  return use.has_retained() && is_valid_use(agent, use)
         && std::ranges::none_of(volumes_of(agent.total),
                                 [&](const resource_tag& tag) {
                                   return tag.role() == use.role()
                                          && tag.volume()->id == use.volume();
                                 });
}

bool counts_against_quota(const cluster_state& state, const agent_record& agent,
                          const disk_use& use) {
  if (!is_valid_use(agent, use) || tenant_of(state, use.role()).empty()
      || effective_policy(state, use.role()).bursting())
    return false;
  if (use.has_container())
    return std::ranges::any_of(agent.usage, [&](const agent_usage& part) {
      return part.role == use.role();
    });
  return !use.has_retained()
         || (use.bytes() >= uncounted_retained_bytes
             && is_retained(agent, use));
}

template <class Predicate>
void erase_uses(session::UnrequestedDisk& disk, Predicate is_erased) {
  auto& uses = *disk.mutable_uses();
  uses.erase(std::remove_if(uses.begin(), uses.end(), is_erased), uses.end());
}

bool is_kept_before(const disk_claim& lhs, const disk_claim& rhs) {
  return std::tie(lhs.rank, lhs.milli) < std::tie(rhs.rank, rhs.milli);
}

/// In thousandths of a MiB, by the roles that have a limit.
std::map<std::string_view, int64_t>
unrequested_room(const cluster_state& state) {
  std::map<std::string_view, int64_t> room;
  auto consumption = consumption_by_role(state);
  for (const auto& [role, config] : state.roles())
    if (auto limit = config.limits.find("disk"); limit != config.limits.end())
      room[role] = std::max<int64_t>(
        limit->second - consumption[role].consumed.milli("disk"), 0);
  return room;
}

/// Takes room for `use` from every limit above it, or returns it if `milli` is
/// negative. A retained volume always fits.
/// @returns why it does not fit; empty if it does.
std::string take_disk_room(std::map<std::string_view, int64_t>& room,
                           const disk_use& use, int64_t milli) {
  std::vector<int64_t*> above;
  for (std::string_view role = use.role(); !role.empty();
       role = parent_role(role)) {
    auto left = room.find(role);
    if (left == room.end())
      continue;
    if (left->second < milli && !use.has_retained())
      return "the disk quota of role " + std::string{role} + " has "
             + std::to_string(left->second / 1000) + " MiB left";
    above.push_back(&left->second);
  }
  for (auto* left : above)
    *left = std::max<int64_t>(*left - milli, 0);
  return {};
}

} // namespace

disk_quota_table::uses_by_agent
disk_quota_table::take(const cluster_state& state, const agent_book& agents,
                       const agent_id& agent, session::UnrequestedDisk report,
                       std::chrono::steady_clock::time_point now) {
  reports_[agent] = {agents.session_of(agent).value_or(0), std::move(report)};
  if (now < next_review_)
    return {};
  next_review_ = now + disk_review_interval;
  // Of an earlier session, only the retained volumes are likely to be left.
  for (auto& [id, known] : reports_)
    if (agents.session_of(id) != known.number)
      erase_uses(known.disk, std::not_fn(&disk_use::has_retained));
  std::erase_if(reports_, [&](const auto& entry) {
    return entry.second.disk.uses().empty()
           || state.find_agent(entry.first) == nullptr;
  });
  return reclaim(state);
}

bool disk_quota_table::has_cut_report() const {
  return std::ranges::any_of(reports_, [](const auto& entry) {
    return entry.second.disk.uses_size() >= disk_report_limit;
  });
}

void disk_quota_table::load(const cluster_state& state) {
  state.for_each_agent([this](const agent_record& agent) {
    for (const auto& volume : agent.retained) {
      auto& use = *reports_[agent.id].disk.add_uses();
      use.set_role(volume.role());
      use.set_bytes(volume.bytes());
      use.set_retained(volume.name());
      use.set_volume(volume.volume());
      logged_[agent.id] += volume.SerializeAsString();
    }
    return true;
  });
}

std::optional<cluster::Entry>
disk_quota_table::take_entry(const cluster_state& state,
                             const agent_id& agent) {
  constexpr size_t logged_bytes_limit = size_t{1} << 20;
  const auto* record = state.find_agent(agent);
  if (record == nullptr)
    return std::nullopt;
  cluster::Entry entry;
  auto& reported = *entry.mutable_retained_reported();
  reported.mutable_agent_id()->set_value(agent.text());
  std::string bytes;
  for (const auto& use : reports_[agent].disk.uses()) {
    if (!is_retained(*record, use)
        || bytes.size() + use.ByteSizeLong() > logged_bytes_limit)
      continue;
    auto& volume = *reported.add_volumes();
    volume.set_role(use.role());
    volume.set_bytes(use.bytes());
    volume.set_name(use.retained());
    volume.set_volume(use.volume());
    bytes += volume.SerializeAsString();
  }
  auto has_changed = std::exchange(logged_[agent], bytes) != bytes;
  if (bytes.empty())
    logged_.erase(agent);
  return has_changed ? std::optional{std::move(entry)} : std::nullopt;
}

disk_quota_table::uses_by_agent
disk_quota_table::reclaim(const cluster_state& state) {
  auto before = std::exchange(granted_, {});
  std::vector<disk_claim> all;
  for (auto& [id, report] : reports_)
    for (auto& use : *report.disk.mutable_uses()) {
      auto milli = disk_milli(use.bytes());
      if (const auto* agent = state.find_agent(id);
          agent == nullptr || !counts_against_quota(state, *agent, use)) {
        if (agent == nullptr || !is_retained(*agent, use))
          use.Clear();
      } else if (use.has_container()) {
        auto had = std::min(milli, before[{id, use.container()}]);
        all.push_back({disk_rank::granted, &id, &use, had});
        all.push_back({disk_rank::growth, &id, &use, milli - had});
      } else {
        all.push_back(
          {use.has_retained() ? disk_rank::retained : disk_rank::ended, &id,
           &use, milli});
      }
    }
  if (all.empty())
    return {};
  std::ranges::stable_sort(all, is_kept_before);
  auto room = unrequested_room(state);
  uses_by_agent over;
  for (auto [rank, agent, use, milli] : all) {
    // Its first claim has failed.
    if (!use->has_role())
      continue;
    use->set_reason(take_disk_room(room, *use, milli));
    if (use->reason().empty()) {
      if (rank == disk_rank::growth)
        granted_[{*agent, use->container()}] = disk_milli(use->bytes());
      continue;
    }
    if (rank == disk_rank::growth)
      take_disk_room(room, *use, milli - disk_milli(use->bytes()));
    over[*agent].add_uses()->Swap(use);
    ++reclaimed_;
  }
  return over;
}

status disk_quota_table::check_limits(const cluster_state& state,
                                      const std::string& role,
                                      const quota_limits& limits) const {
  auto limit = limits.find("disk");
  if (limit == limits.end())
    return {};
  if (auto config = state.roles().find(role); config != state.roles().end())
    if (auto old = config->second.limits.find("disk");
        old != config->second.limits.end() && old->second <= limit->second)
      return {};
  int64_t used = 0;
  for (const auto& [id, report] : reports_)
    if (const auto* agent = state.find_agent(id))
      for (const auto& use : report.disk.uses())
        if (is_within_role(use.role(), role)
            && counts_against_quota(state, *agent, use))
          used = std::min(used + disk_milli(use.bytes()), limit->second + 1);
  if (used == 0
      || used + consumption_by_role(state)[role].consumed.milli("disk")
           <= limit->second)
    return {};
  return fail(
    errc::conflict,
    "with its unrequested disk, role " + role
      + " uses more than this limit; use --force to set it anyway, which can "
        "kill tasks without disk and delete sandboxes. Retained volumes stay");
}

std::vector<disk_quota_table::retained_volume>
disk_quota_table::retained(const cluster_state& state,
                           std::string_view role) const {
  std::vector<retained_volume> all;
  for (const auto& [id, report] : reports_)
    if (const auto* agent = state.find_agent(id))
      for (const auto& use : report.disk.uses())
        if (is_within_role(use.role(), role) && is_retained(*agent, use))
          all.push_back({agent, &use});
  std::ranges::stable_sort(all, [](const auto& lhs, const auto& rhs) {
    return lhs.use->retained() < rhs.use->retained();
  });
  return all;
}

void disk_quota_table::note_purge(const agent_id& agent, session_number session,
                                  const session::UnrequestedDisk& purged) {
  if (auto& report = reports_.at(agent); report.number != session)
    erase_uses(report.disk, [&](const disk_use& use) {
      return std::ranges::count(purged.uses(), use.retained(),
                                &disk_use::retained)
             > 0;
    });
}

status disk_quota_table::check_volumes(const cluster_state& state,
                                       const volume_request& wanted) const {
  auto all = retained(state, wanted.role.substr(0, wanted.role.find('/')));
  std::erase_if(all, [&](const retained_volume& volume) {
    return !counts_against_quota(state, *volume.agent, *volume.use);
  });
  size_t returning = 0;
  for (const auto& id : wanted.restored) {
    // Of several under one id, a RESTORE takes the newest.
    auto newest = std::find_if(all.rbegin(), all.rend(), [&](const auto& one) {
      return one.agent->id == wanted.agent && one.use->role() == wanted.role
             && one.use->volume() == id;
    });
    if (newest != all.rend()) {
      all.erase(std::next(newest).base());
      ++returning;
    }
  }
  if (all.empty())
    return {};
  auto is_restore = returning > 0 && returning == wanted.restored.size();
  for (const auto& [role, room] : unrequested_room(state)) {
    if (!is_within_role(wanted.role, role))
      continue;
    uint64_t bytes = 0;
    for (const auto& one : all)
      bytes += is_within_role(one.use->role(), role) ? one.use->bytes() : 0;
    // A restore may exceed the quota, but not without end: a tenant could
    // restore small volumes one by one, fill each and delete it again.
    if (is_restore ? disk_milli(bytes) / 2
                       > state.roles().at(std::string{role}).limits.at("disk")
                   : bytes > 0 && disk_milli(bytes) + wanted.taken_milli > room)
      return fail(errc::limit_reached,
                  "the disk quota has no room for a new volume beside "
                    + std::to_string(bytes >> 20U)
                    + " MiB of retained ones; see "
                      "`agora volume retained "
                    + std::string{role} + "` and `agora volume purge`");
  }
  return {};
}

disk_quota_table::bytes_by_role
disk_quota_table::sums(const cluster_state& state) const {
  bytes_by_role all;
  for (const auto& [id, report] : reports_) {
    const auto* agent = state.find_agent(id);
    for (const auto& use : report.disk.uses())
      if (agent != nullptr && counts_against_quota(state, *agent, use))
        for (std::string_view role = use.role(); !role.empty();
             role = parent_role(role))
          all[std::string{role}] += use.bytes();
  }
  return all;
}

} // namespace agora
