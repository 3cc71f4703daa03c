// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_messages.hpp"
#include "actors/master/state/master_context.hpp"

namespace agora {

/// Passes frameworks' demands to the allocator, and their statuses back.
class demand_handler {
public:
  explicit demand_handler(master_context& context) : context_(context) {
    // nop
  }

  /// SET_DEMANDS. Fails only if the call is too long; a bad demand is REFUSED.
  status set(const framework_id& framework,
             v1::scheduler::Call::SetDemands& call);

  void take_statuses(const std::vector<demand_status>& statuses);

  /// Ends demands with their subscription, and judges them again when roles or
  /// policies change.
  void applied(const applied_entry& what, const cluster::Entry& entry);

  /// Sends the statuses that have changed, except to full sessions.
  void flush();

private:
  /// The framework states demands in that role, although it has none now.
  void note_role(const framework_id& framework, const std::string& role);
  void put(const framework_id& framework, v1::Demand demand);
  status admit(const framework_id& framework, v1::Demand& demand);
  void withdraw(const framework_id& framework, const std::string& name);
  void forget(const framework_id& framework);
  void review(const framework_id& framework);

  master_context& context_;
  /// By the demand's name.
  std::map<framework_id, std::map<std::string, v1::DemandStatus>> unsent_;
};

} // namespace agora
