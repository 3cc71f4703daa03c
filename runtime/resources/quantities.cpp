// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/quantities.hpp"

#include "runtime/base/check.hpp"
#include "runtime/resources/resources_text.hpp"

#include <algorithm>

namespace agora {

namespace {

template <class List>
auto position_of_name(List& list, std::string_view name) {
  return std::ranges::partition_point(list, [name](const auto& item) {
    return item.first.compare(name) < 0;
  });
}

void add_checked(int64_t& sum, int64_t amount) {
  auto overflows = __builtin_add_overflow(sum, amount, &sum);
  AGORA_CHECK(!overflows && sum >= 0);
}

} // namespace

quantities::quantities(const resources& what) : common_(what.common_) {
  for (const auto& item : what.others_)
    if (const auto* amount = std::get_if<scalar_amount>(&item.value))
      add(item.name, amount->milli());
}

int64_t quantities::milli(std::string_view name) const {
  if (auto index = resources::common_index(name); index < common_.size())
    return common_[index];
  auto found = position_of_name(others_, name);
  return found != others_.end() && found->first == name ? found->second : 0;
}

void quantities::add(std::string_view name, int64_t amount) {
  if (auto index = resources::common_index(name); index < common_.size())
    return add_checked(common_[index], amount);
  auto found = position_of_name(others_, name);
  if (found == others_.end() || found->first != name)
    found = others_.emplace(found, name, 0);
  add_checked(found->second, amount);
  if (found->second == 0)
    others_.erase(found);
}

quantities& quantities::operator+=(const quantities& other) {
  for (size_t i = 0; i < common_.size(); ++i)
    add_checked(common_[i], other.common_[i]);
  for (const auto& [name, amount] : other.others_)
    add(name, amount);
  return *this;
}

quantities& quantities::operator-=(const quantities& other) {
  for (size_t i = 0; i < common_.size(); ++i)
    add_checked(common_[i], -other.common_[i]);
  for (const auto& [name, amount] : other.others_)
    add(name, -amount);
  return *this;
}

quantities quantities::minus_saturated(const quantities& other) const {
  quantities rest;
  for (size_t i = 0; i < common_.size(); ++i)
    rest.common_[i] = std::max<int64_t>(common_[i] - other.common_[i], 0);
  for (const auto& [name, amount] : others_)
    if (auto left = amount - other.milli(name); left > 0)
      rest.others_.emplace_back(name, left);
  return rest;
}

bool quantities::contains(const quantities& other) const {
  return other.minus_saturated(*this).empty();
}

resource_share quantities::dominant_share_of(const quantities& total) const {
  resource_share largest;
  auto consider = [&](int64_t part, int64_t whole) {
    if (part != 0 && whole != 0)
      largest = std::max(largest, resource_share{part, whole});
  };
  for (size_t i = 0; i < common_.size(); ++i)
    consider(common_[i], total.common_[i]);
  for (const auto& [name, amount] : others_)
    consider(amount, total.milli(name));
  return largest;
}

resources quantities::to_resources() const {
  resources made;
  made.common_ = common_;
  for (const auto& [name, amount] : others_)
    made.others_.push_back({name, scalar_amount::of_milli(amount)});
  return made;
}

std::string to_string(const quantities& what) {
  return to_string(what.to_resources());
}

} // namespace agora
