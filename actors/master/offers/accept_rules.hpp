// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/launch_access.hpp"
#include "actors/master/offers/accept_planner.hpp"
#include "storage/cluster/rules/operation_rules.hpp"

namespace agora {

/// What the framework of an ACCEPT may do, and what its agent's machine is
/// able to run. Whether the offers have room is for the planner.
class accept_rules {
public:
  accept_rules(const cluster_state& state, const accept_request& request,
               const launch_screen& screen)
    : state_(state), request_(request), screen_(screen) {
    // nop
  }

  /// A role is also offered what its ancestors have reserved.
  status check_owned(const resources& used, bool volumes_only) const;

  /// What an operator may do, and this framework may not.
  status check_permitted(const v1::Offer::Operation& operation,
                         const conversion& step) const;

  status check_task(const v1::TaskInfo& task) const;
  status check_container(const v1::ContainerInfo& container) const;

private:
  status check_former_ids(const v1::Offer::Operation& operation) const;

  const cluster_state& state_;
  const accept_request& request_;
  const launch_screen& screen_;
};

} // namespace agora
