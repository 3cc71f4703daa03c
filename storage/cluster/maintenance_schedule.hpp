// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/session/sharing.pb.h"

#include <map>
#include <optional>
#include <string>

namespace agora {

/// The machines that have a planned outage, or are down. Agents belong to a
/// machine if their host name is its name or its address.
class maintenance_schedule {
public:
  maintenance_schedule() = default;

  explicit maintenance_schedule(session::MachineList list);

  /// @returns errc::invalid_argument that names the machine.
  result<maintenance_schedule>
  after(const session::ChangeMachines& change) const;

  /// The place in `list` of an agent's machine.
  std::optional<int> index_of(const std::string& hostname) const;

  /// Null if the agent's machine is not scheduled.
  const v1::MachineInfo* find(const std::string& hostname) const;

  bool is_down(const std::string& hostname) const;

  const session::MachineList& list() const {
    return list_;
  }

  bool empty() const {
    return list_.machines().empty();
  }

private:
  result<maintenance_schedule>
  replaced_by(const session::ChangeMachines& change) const;

  session::MachineList list_;
  /// By lower-case name, and by address.
  std::map<std::string, int> by_name_;
};

} // namespace agora
