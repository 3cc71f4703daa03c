// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/resources.hpp"

#include "agora/service/state.pb.h"
#include "agora/v1/offers.pb.h"

#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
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

/// `needed`, and the disk of the app's persistent volumes.
scalar_amounts with_volumes(scalar_amounts needed, const App& app);

/// What one instance gets of an offer.
struct allotment {
  resources amount;
  /// Its host ports, in the order of their definitions.
  std::vector<uint32_t> ports;
};

/// What is left of an offer while instances are placed on it. An app gets what
/// its acceptedResourceRoles allow, reserved resources first.
class offer_balance {
public:
  explicit offer_balance(const v1::Offer& offer);

  shortages missing(const App& app, const scalar_amounts& needed) const;

  /// Takes an instance's resources. A freed host port is reused last, since
  /// clients may still know it.
  /// @param kept The instance's earlier ports, which it keeps where it can.
  /// @pre Nothing is missing.
  allotment take(const App& app, const scalar_amounts& needed,
                 std::mt19937_64& random,
                 const std::vector<uint32_t>& kept = {});

  /// Takes disk of one reservation, as a volume needs, and returns its tag.
  std::optional<resource_tag> take_disk(const App& app, scalar_amount size);

  /// Adds what an UNRESERVE sets free.
  void add(const resources& amount) {
    common_ += amount;
  }

  scalar_amounts scalars(const App& app) const;

  /// The volumes and the reservations with labels.
  const resources& owned() const {
    return owned_;
  }

private:
  resources usable(const App& app) const;

  resources common_;
  resources owned_;
  std::vector<uint32_t> freed_ports_;
};

/// The untagged bundle of `needed` and `ports`.
resources bundle_of(const scalar_amounts& needed,
                    const std::vector<uint32_t>& ports);

/// Whether these host ports serve the app's port definitions.
bool ports_fit(const App& app, const std::vector<uint32_t>& ports);

} // namespace agora::service
