// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/roles/role_handler.hpp"

namespace agora {

/// Decides operators' changes of agents. An agent is withheld from offers while
/// a change of it is in flight, so that no launch follows the entry on an offer
/// that the entry makes wrong.
class maintenance_handler {
public:
  maintenance_handler(master_context& context, offer_desk& offers,
                      role_handler& roles)
    : context_(context), offers_(offers), roles_(roles) {
    // nop
  }

  status change_resources(const operator_call& call);
  status set_maintenance(const operator_call& call);
  status leave_cluster(const operator_call& call);
  status change_machines(const operator_call& call);
  status mark_gone(const operator_call& call);

  /// Offers a withheld agent again, with what it has now.
  void applied(const applied_entry& what, const cluster::Entry& entry);

private:
  status change_maintenance(const operator_call& call,
                            const session::SetMaintenance& change);
  status propose(const operator_call& call, cluster::Entry entry,
                 const agent_id& agent);
  void withhold(const agent_id& agent);

  master_context& context_;
  offer_desk& offers_;
  role_handler& roles_;
};

} // namespace agora
