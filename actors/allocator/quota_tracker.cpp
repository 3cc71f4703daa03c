// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/quota_tracker.hpp"

#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <array>

namespace agora {

namespace {

/// No task runs without these.
constexpr std::array<std::string_view, 2> vital_names{"cpus", "mem"};

/// What the role's limit leaves of a resource.
int64_t room_below_limit(const quota_tracker::node& role,
                         std::string_view name) {
  auto limit = role.config.limits.find(name);
  if (limit == role.config.limits.end())
    return INT64_MAX;
  return std::max<int64_t>(limit->second - role.consumed.milli(name), 0);
}

/// What the limit of `role` leaves to a client in `client`, at or below it.
/// A scheduler's room counts as consumed, and is its own even above the limit.
int64_t room_for(const quota_tracker::node* client,
                 const quota_tracker::node& role, std::string_view name) {
  auto room = room_below_limit(role, name);
  // An earmark does not take the guarantee of another role below the limit.
  if (room != INT64_MAX && !role.earmarked.empty())
    room = std::max(room - role.earmarked.milli(name),
                    client->earmarked.empty()
                      ? std::min(room, client->slack.milli(name))
                      : 0);
  if (room == INT64_MAX || role.held_back.empty())
    return room;
  auto own = client != &role && client->config.is_for_scheduler
               ? client->slack.milli(name)
               : 0;
  return std::max(room - role.held_back.milli(name) + own, own);
}

int64_t slack_of_path(const quota_tracker::node* role, std::string_view name) {
  int64_t sum = 0;
  for (; role != nullptr; role = role->parent)
    sum += role->slack.milli(name);
  return sum;
}

/// Calls `f(role, quantities)` for the scalars of each reserved role, and of
/// the empty one for what is unreserved.
template <class F>
void for_each_reserved_role(const resources& what, F f) {
  if (!what.has_reservations())
    return f(std::string_view{}, quantities{what});
  std::map<std::string_view, quantities> by_role;
  what.for_each_part([&](std::string_view name, const resource_value& value,
                         const resource_tag& tag) {
    if (const auto* amount = std::get_if<scalar_amount>(&value))
      by_role[tag.role()].add(name, amount->milli());
  });
  for (const auto& [role, amount] : by_role)
    f(role, amount);
}

struct quota_part {
  std::string_view name;
  int64_t milli;
  resource_tag tag;
  /// Sixteenths of the room that it leaves to the root disk.
  int64_t spares = 0;

  int64_t share_of(int64_t room) const {
    return room - room / 16 * spares;
  }
};

/// In a fixed order, the first disk would take all room below a limit, and the
/// role would never see the others. So they take turns: the root disk comes
/// first, or the others do and spare more or less for sandboxes.
void order_disks(std::vector<quota_part>& parts, uint32_t turn) {
  constexpr std::array<int64_t, 3> spared{0, 1, 8};
  // Multiples of irrational numbers spread evenly, also for a client that gets
  // only every n-th turn. These are the fractions of phi and of the root of 2.
  auto variant = (turn * 0x9e3779b9U) >> 30U;
  const uint32_t first = turn * 0x6a09e667U;
  if (variant == 0)
    return;
  auto end = std::stable_partition(parts.begin(), parts.end(),
                                   [](const quota_part& one) {
                                     return one.tag.source() != nullptr;
                                   });
  if (end == parts.begin())
    return;
  std::rotate(
    parts.begin(),
    parts.begin() + (end - parts.begin()) * first / (int64_t{1} << 32U), end);
  for (auto one = parts.begin(); one != end; ++one)
    one->spares = spared.at(variant - 1);
}

} // namespace

quota_tracker::node& quota_tracker::make_node(std::string_view role) {
  auto [entry, is_new]
    = nodes_.try_emplace(std::string{role}, node{std::string{role}});
  if (auto above = parent_role(role); is_new && !above.empty())
    entry->second.parent = &make_node(above);
  return entry->second;
}

void quota_tracker::configure(const role_configs& roles, share_sorter& sorter) {
  *this = {};
  for (const auto& [name, config] : roles) {
    if (!config.has_quota())
      continue;
    auto& role = make_node(name);
    role.config = config;
    guaranteed_ += config.guarantees.minus_saturated(guaranteed_);
    consume(&role, 0, {}, 1, sorter);
  }
}

quota_tracker::node* quota_tracker::find(std::string_view role) {
  for (; enabled() && !role.empty(); role = parent_role(role))
    if (auto found = nodes_.find(role); found != nodes_.end())
      return &found->second;
  return nullptr;
}

void quota_tracker::consume(node* role, size_t stop, const quantities& amount,
                            int sign, share_sorter& sorter) {
  // The slack of the roles on the path so far, before and after.
  quantities before;
  quantities after;
  // The same of schedulers' roles alone.
  quantities held_before;
  quantities held_after;
  for (; role != nullptr; role = role->parent) {
    if (!role->planned) {
      role->planned = {role->consumed, role->slack, role->held_back};
      changed_.push_back(role);
    }
    if (role->name.size() > stop && sign > 0)
      role->consumed += amount;
    else if (role->name.size() > stop)
      role->consumed -= amount;
    role->below -= before;
    role->below += after;
    before += role->slack;
    if (!held_before.empty() || !held_after.empty()) {
      role->held_back -= held_before;
      role->held_back += held_after;
    }
    if (role->config.is_for_scheduler)
      held_before += role->slack;
    role->slack = role->config.guarantees.minus_saturated(role->consumed)
                    .minus_saturated(role->below);
    after += role->slack;
    if (role->config.is_for_scheduler)
      held_after += role->slack;
    const share_sorter::quota_state state{
      !role->slack.empty(), std::ranges::any_of(vital_names, [&](auto name) {
        return role->held_back.empty() && room_below_limit(*role, name) == 0;
      })};
    if (std::exchange(role->state, state) != state)
      sorter.set_quota_state(role->name, state);
  }
  headroom_ -= before;
  headroom_ += after;
}

void quota_tracker::count_held(node* role, const resources& amount, int sign,
                               share_sorter& sorter) {
  if (role == nullptr)
    return;
  // The role that it is reserved for, and those above, count it already.
  for_each_reserved_role(amount,
                         [&](std::string_view owner, const quantities& part) {
                           consume(role, owner.size(), part, sign, sorter);
                         });
}

void quota_tracker::count_total(const resources& total, int sign,
                                share_sorter& sorter) {
  if (!enabled())
    return;
  largest_ += quantities{total}.minus_saturated(largest_);
  for_each_reserved_role(total,
                         [&](std::string_view owner, const quantities& part) {
                           consume(find(owner), 0, part, sign, sorter);
                         });
}

void quota_tracker::count_free(const quantities& before,
                               const quantities& after) {
  free_ -= before;
  free_ += after;
}

void quota_tracker::count_claim(node* role, const resources& claim, int sign,
                                share_sorter& sorter) {
  count_held(role, claim, sign, sorter);
  quantities{claim.unreserved()}.for_each([&](auto name, int64_t amount) {
    if (guaranteed_.milli(name) > 0)
      claimed_.add(name, sign * amount);
  });
}

void quota_tracker::count_earmarked(std::string_view role,
                                    const quantities& amount, int sign) {
  for (auto* at = find(role); at != nullptr; at = at->parent)
    amount.for_each([&](std::string_view name, int64_t milli) {
      at->earmarked.add(name, sign * milli);
    });
}

int64_t quota_tracker::kept(std::string_view name) const {
  return headroom_.milli(name) + (claimed_.empty() ? 0 : claimed_.milli(name));
}

quantities quota_tracker::available() const {
  auto sum = free_;
  sum += lent_;
  return sum.minus_saturated(claimed_);
}

quantities quota_tracker::above_limit(const node* client, const node& role,
                                      const resources& claim) {
  const quantities counted{claim.filtered([&](const resource_tag& tag) {
    return tag.role().size() < role.name.size();
  })};
  quantities excess;
  counted.for_each([&](std::string_view name, int64_t amount) {
    if (auto room = room_for(client, role, name); room < amount)
      excess.add(name, amount - room);
  });
  return excess;
}

int64_t quota_tracker::surplus(std::string_view name) const {
  auto lent = lent_.empty() ? 0 : lent_.milli(name);
  return std::max<int64_t>(free_.milli(name) + lent - kept(name), 0);
}

int64_t quota_tracker::planned_surplus(std::string_view name) const {
  return std::max<int64_t>(
    planned_free_.milli(name) - planned_headroom_.milli(name), 0);
}

int64_t quota_tracker::beside_headroom(const node* role,
                                       std::string_view name) const {
  return kept(name) == 0 ? INT64_MAX
                         : surplus(name) + slack_of_path(role, name);
}

bool quota_tracker::has_no_surplus() const {
  return is_exhausted(nullptr);
}

bool quota_tracker::is_exhausted(const node* role) const {
  return std::ranges::any_of(vital_names, [&](auto name) {
    return beside_headroom(role, name) == 0;
  });
}

quota_tracker::grant quota_tracker::cut(const node* role,
                                        const resources& usable,
                                        uint32_t disk_turn) const {
  grant made;
  if (!usable.has_reservations()) {
    for (const auto* at = role; at != nullptr; at = at->parent)
      if (at->state.exhausted
          || (!at->held_back.empty()
              && std::ranges::any_of(vital_names, [&](auto name) {
                   return room_for(role, *at, name) == 0;
                 })))
        made.limited_by = at;
    made.cut_for_headroom = is_exhausted(role);
    if (made.limited_by != nullptr || made.cut_for_headroom)
      return made;
  }
  std::vector<quota_part> parts;
  usable.for_each_part([&](std::string_view name, const resource_value& value,
                           const resource_tag& tag) {
    if (const auto* amount = std::get_if<scalar_amount>(&value))
      parts.push_back({name, amount->milli(), tag});
  });
  if (usable.has_tags())
    order_disks(parts, disk_turn);
  // The innermost reservations first: they count against the fewest limits, and
  // whatever counts against those is counted by all later parts too.
  if (usable.has_reservations())
    std::ranges::stable_sort(parts, {}, [](const quota_part& one) {
      return ~one.tag.role().size();
    });
  made.amount = usable;
  // Only disk can have several unreserved parts.
  int64_t unreserved_disk = 0;
  for (auto one = parts.begin(); one != parts.end(); ++one) {
    auto allowed = one->milli;
    auto shares_headroom
      = usable.has_tags() && !one->tag.is_reserved() && one->name == "disk";
    for (const auto* at = role;
         at != nullptr && at->name.size() > one->tag.role().size();
         at = at->parent) {
      auto room = one->share_of(room_for(role, *at, one->name));
      for (auto earlier = parts.begin(); earlier != one; ++earlier)
        if (earlier->name == one->name
            && at->name.size() > earlier->tag.role().size())
          room -= earlier->milli;
      if (room < allowed) {
        allowed = std::max<int64_t>(room, 0);
        made.limited_by = at;
      }
    }
    if (!one->tag.is_reserved()) {
      auto left = beside_headroom(role, one->name);
      if (shares_headroom)
        left = std::max<int64_t>(one->share_of(left) - unreserved_disk, 0);
      made.cut_for_headroom = made.cut_for_headroom || left < allowed;
      allowed = std::min(allowed, left);
    }
    if (allowed < one->milli && !one->tag.is_divisible())
      allowed = 0;
    unreserved_disk += shares_headroom ? allowed : 0;
    made.guaranteed = made.guaranteed
                      || (!one->tag.is_reserved() && allowed > 0
                          && slack_of_path(role, one->name) > 0);
    if (allowed == one->milli)
      continue;
    made.amount -= *resources::of(
      one->name, scalar_amount::of_milli(one->milli - allowed), one->tag);
    one->milli = allowed;
  }
  return made;
}

std::vector<std::string> quota_tracker::entitled_roles() const {
  std::vector<std::string> names;
  for (const auto& [name, role] : nodes_)
    if (role.state.entitled)
      names.push_back(name);
  return names;
}

bool quota_tracker::has_surplus_grown() const {
  auto grown = false;
  planned_headroom_.for_each([&](std::string_view name, int64_t) {
    auto before = planned_surplus(name);
    grown = grown
            || (before <= largest_.milli(name)
                && (surplus(name) > before || kept(name) == 0));
  });
  return grown;
}

bool quota_tracker::has_grown(const node& role) const {
  if (!role.planned)
    return false;
  const auto& before = *role.planned;
  auto grown = std::ranges::any_of(role.config.limits, [&](const auto& limit) {
    auto room
      = std::max<int64_t>(limit.second - before.consumed.milli(limit.first), 0);
    auto held = before.held_back.milli(limit.first);
    return room - held - role.earmarked.milli(limit.first)
             <= largest_.milli(limit.first)
           && (room_below_limit(role, limit.first) > room
               || role.held_back.milli(limit.first) != held);
  });
  role.slack.for_each([&](std::string_view name, int64_t slack) {
    auto earlier = before.slack.milli(name);
    grown = grown
            || (slack > earlier
                && earlier + planned_surplus(name) <= largest_.milli(name));
  });
  return grown;
}

std::vector<const quota_tracker::node*> quota_tracker::grown_roles() const {
  std::vector<const node*> grown;
  for (const auto* role : changed_)
    if (has_grown(*role))
      grown.push_back(role);
  return grown;
}

void quota_tracker::mark_planned() {
  for (auto* role : changed_)
    role->planned.reset();
  changed_.clear();
  planned_headroom_ = headroom_;
  planned_free_ = free_;
  if (!claimed_.empty() || !lent_.empty()) {
    planned_headroom_ += claimed_;
    planned_free_ += lent_;
  }
}

} // namespace agora
