// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/state.pb.h"
#include "agora/v1/offers.pb.h"

#include <array>
#include <bitset>
#include <cstdint>
#include <random>
#include <vector>

namespace agora::service {

/// Why an offer does not fit, in the order of `shortage_names`.
enum class shortage : uint8_t { constraint, cpus, mem, disk, gpus, ports };

inline constexpr std::array shortage_names{
  "UnfulfilledConstraint", "InsufficientCpus", "InsufficientMemory",
  "InsufficientDisk",      "InsufficientGpus", "InsufficientPorts"};

using shortages = std::bitset<shortage_names.size()>;

inline constexpr std::array scalar_names{"cpus", "mem", "disk", "gpus"};

/// Thousandths, in the order of `scalar_names`.
using scalar_amounts = std::array<int64_t, scalar_names.size()>;

/// What one instance needs. A pod's parts are rounded one by one, as the master
/// rounds them.
scalar_amounts scalars_of(const Spec& spec);

/// What is left of an offer while instances are placed on it.
class offer_balance {
public:
  explicit offer_balance(const v1::Offer& offer);

  shortages missing(const App& app, const scalar_amounts& needed) const;

  /// Takes an instance's resources, and returns its host ports. They are chosen
  /// at random, so that a port is not reused while clients still know it.
  /// @pre Nothing is missing.
  std::vector<uint32_t> take(const App& app, const scalar_amounts& needed,
                             std::mt19937_64& random);

  const scalar_amounts& scalars() const {
    return scalars_;
  }

private:
  struct port_range {
    uint64_t first;
    uint64_t last;
  };

  bool has_port(uint64_t port) const;
  void take_port(uint64_t port);

  scalar_amounts scalars_{};
  std::vector<port_range> ports_;
  size_t port_count_ = 0;
};

} // namespace agora::service
