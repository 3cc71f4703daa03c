// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/dominant_share.hpp"
#include "runtime/resources/resources.hpp"

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace agora {

/// Scalars by name, in thousandths, without saying where they are or how they
/// are reserved: what shares and quota count. cpus, mem and disk need no heap
/// memory. Never negative.
class quantities {
public:
  quantities() = default;

  /// The scalars of `what`, over all tags.
  explicit quantities(const resources& what);

  int64_t milli(std::string_view name) const;

  /// Adds to one amount. An overflow is a broken invariant: 64 bits hold the
  /// sum of 92,000 agents of the largest size.
  void add(std::string_view name, int64_t amount);

  quantities& operator+=(const quantities& other);

  /// @pre contains(other)
  quantities& operator-=(const quantities& other);

  quantities minus_saturated(const quantities& other) const;

  bool contains(const quantities& other) const;

  bool empty() const {
    return common_ == common_array{} && others_.empty();
  }

  /// The largest share of `total`. What `total` lacks does not count.
  resource_share dominant_share_of(const quantities& total) const;

  /// Calls `f(std::string_view, int64_t)` for each amount that is not zero.
  template <class F>
  void for_each(F f) const {
    for (size_t i = 0; i < common_.size(); ++i)
      if (common_[i] != 0)
        f(resources::common_names[i], common_[i]);
    for (const auto& [name, amount] : others_)
      f(std::string_view{name}, amount);
  }

  /// As an unreserved bundle.
  resources to_resources() const;

  bool operator==(const quantities&) const = default;

private:
  using common_array = std::array<int64_t, resources::common_names.size()>;

  common_array common_{};
  /// Sorted by name; none is zero.
  std::vector<std::pair<std::string, int64_t>> others_;
};

/// "cpus:8;mem:1024"
std::string to_string(const quantities& what);

} // namespace agora
