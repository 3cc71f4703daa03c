// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/address_leases.hpp"
#include "actors/agent/network/node_layout.hpp"
#include "runtime/isolation/cni_attachments.hpp"

namespace agora::network {

/// Does the work of CNI's ptp and host-local for the cluster network, whose
/// four processes would cost more than all the rest of a container. It reads
/// and writes what those plugins would. So it releases the tasks that they have
/// attached and vice versa, and other plugins can follow it in a chain.
class builtin_ptp final : public cni_builtin {
public:
  explicit builtin_ptp(address_leases& leases) : leases_(leases) {
    // nop
  }

  /// The configuration that it takes.
  /// @param is_first Whether the interface gets the task's default route.
  static json_value plan(const node_layout& layout, bool is_first);

  bool replaces(const json_value& config) const override;
  result<json_value> add(const request& call) override;
  status remove(const request& call) override;

private:
  address_leases& leases_;
};

} // namespace agora::network
