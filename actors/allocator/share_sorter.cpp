// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/share_sorter.hpp"

#include "runtime/base/check.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>

namespace agora {

bool share_sorter::by_rank::operator()(const node* lhs, const node* rhs) const {
  if (lhs->weighted != rhs->weighted)
    return lhs->weighted < rhs->weighted;
  if (auto order = lhs->share <=> rhs->share; std::is_neq(order))
    return std::is_lt(order);
  if (lhs->last_turn != rhs->last_turn)
    return lhs->last_turn < rhs->last_turn;
  return lhs->name < rhs->name;
}

void share_sorter::adopt(node& parent, node& child) {
  child.parent = &parent;
  child.depth = parent.depth + 1;
  parent.children.insert(&child);
}

void share_sorter::read_settings(node& role) const {
  auto weight = weights_.find(role.name);
  role.weight_milli = weight != weights_.end() ? weight->second : 1000;
  auto state = quota_states_.find(role.name);
  role.quota = state != quota_states_.end() ? state->second : quota_state{};
}

share_sorter::node& share_sorter::role_node(std::string_view role) {
  if (role.empty())
    return *root_;
  auto [entry, is_new] = roles_.try_emplace(std::string{role});
  auto& made = entry->second;
  if (is_new) {
    made.name = role;
    read_settings(made);
    adopt(role_node(parent_role(role)), made);
  }
  return made;
}

void share_sorter::place(node& at, ranking::node_type ready,
                         ranking::node_type entitled) {
  if (!unsorted_) {
    at.share = at.allocated.dominant_share_of(total_);
    at.weighted = at.client != 0 ? 0 : at.share.weighted(at.weight_milli);
  }
  // The handles are those that it had: reusing them saves an allocation.
  auto enter = [&at](ranking& into, ranking::node_type& handle) {
    return handle ? into.insert(std::move(handle)).position
                  : into.insert(&at).first;
  };
  at.in_ready.reset();
  at.in_entitled.reset();
  if (at.quota.exhausted || (!at.is_competing && at.ready.empty()))
    return;
  at.in_ready = enter(at.parent->ready, ready);
  if (at.quota.entitled || !at.entitled.empty())
    at.in_entitled = enter(at.parent->entitled, entitled);
}

template <class Change>
void share_sorter::update(node& from, Change change) {
  for (auto* at = &from; at->parent != nullptr; at = at->parent) {
    auto ready = at->in_ready ? at->parent->ready.extract(*at->in_ready)
                              : ranking::node_type{};
    auto entitled = at->in_entitled
                      ? at->parent->entitled.extract(*at->in_entitled)
                      : ranking::node_type{};
    change(*at);
    place(*at, std::move(ready), std::move(entitled));
  }
}

void share_sorter::sort() {
  if (!std::exchange(unsorted_, false))
    return;
  for (auto& entry : roles_)
    read_settings(entry.second);
  sort_below(*root_);
}

void share_sorter::sort_below(node& at) {
  at.ready.clear();
  at.entitled.clear();
  for (auto* child : at.children) {
    sort_below(*child);
    place(*child, {}, {});
  }
}

client_number share_sorter::add(const framework_id& framework,
                                const std::string& role) {
  auto& parent = role_node(role);
  if (!parent.group) {
    parent.group = std::make_unique<node>();
    adopt(parent, *parent.group);
  }
  auto& added = clients_[++last_number_];
  added.client = last_number_;
  added.name = framework.text();
  adopt(*parent.group, added);
  return added.client;
}

void share_sorter::remove(client_number number) {
  set_competing(number, false);
  auto* at = &clients_.at(number);
  AGORA_CHECK(at->allocated.empty());
  while (at->parent != nullptr && at->children.empty()) {
    auto* parent = at->parent;
    parent->children.erase(at);
    if (at->client != 0)
      clients_.erase(number);
    else if (parent->group.get() == at)
      parent->group.reset();
    else
      roles_.erase(roles_.find(at->name));
    at = parent;
  }
}

void share_sorter::set_competing(client_number number, bool competing) {
  auto& who = clients_.at(number);
  if (std::exchange(who.is_competing, competing) == competing)
    return;
  auto position = std::ranges::lower_bound(competing_, number);
  if (competing)
    competing_.insert(position, number);
  else
    competing_.erase(position);
  update(who, [](node&) {});
}

bool share_sorter::is_competing(client_number number) const {
  auto found = clients_.find(number);
  return found != clients_.end() && found->second.is_competing;
}

void share_sorter::add_competing_below(const node& at,
                                       std::vector<client_number>& to) {
  if (at.is_competing)
    to.push_back(at.client);
  for (const auto* child : at.children)
    add_competing_below(*child, to);
}

void share_sorter::add_competing_within(std::string_view role,
                                        std::vector<client_number>& to) const {
  if (auto found = roles_.find(role); found != roles_.end())
    add_competing_below(found->second, to);
}

void share_sorter::allocate(client_number number, const quantities& amount,
                            bool is_turn) {
  turns_ += is_turn ? 1 : 0;
  update(clients_.at(number), [&](node& at) {
    at.allocated += amount;
    if (is_turn)
      at.last_turn = turns_;
  });
}

void share_sorter::release(client_number number, const quantities& amount) {
  update(clients_.at(number), [&](node& at) {
    at.allocated -= amount;
  });
}

void share_sorter::add_total(const quantities& amount) {
  total_ += amount;
  unsorted_ = true;
}

void share_sorter::remove_total(const quantities& amount) {
  total_ -= amount;
  unsorted_ = true;
}

void share_sorter::configure(
  std::map<std::string, int64_t, std::less<>> weights_milli) {
  weights_ = std::move(weights_milli);
  quota_states_.clear();
  unsorted_ = true;
}

void share_sorter::set_quota_state(const std::string& role, quota_state state) {
  quota_states_[role] = state;
  if (auto found = roles_.find(role); found != roles_.end()) {
    found->second.quota = state;
    update(found->second, [](node&) {});
  }
}

bool share_sorter::precedes(client_number lhs, client_number rhs) {
  sort();
  const auto* left = &clients_.at(lhs);
  const auto* right = &clients_.at(rhs);
  while (left->parent != right->parent) {
    auto& deeper = left->depth > right->depth ? left : right;
    deeper = deeper->parent;
  }
  return by_rank{}(left, right);
}

share_sorter::standing share_sorter::of_client(client_number number) const {
  return of_framework({number});
}

share_sorter::standing share_sorter::of_role(const std::string& role) const {
  auto found = roles_.find(role);
  if (found == roles_.end())
    return {};
  const auto& allocated = found->second.allocated;
  return {allocated, allocated.dominant_share_of(total_)};
}

share_sorter::standing
share_sorter::of_framework(const std::vector<client_number>& clients) const {
  standing sum;
  for (auto number : clients)
    sum.allocated += clients_.at(number).allocated;
  sum.share = sum.allocated.dominant_share_of(total_);
  return sum;
}

std::vector<std::string> share_sorter::roles() const {
  std::vector<std::string> names;
  names.reserve(roles_.size());
  for (const auto& entry : roles_)
    names.push_back(entry.first);
  return names;
}

} // namespace agora
