// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/demands.pb.h"

namespace agora {

/// A GROUP_BY on this field marks the demand of a service. It bars no agent.
/// Its peers are the service's instances by agent id.
inline constexpr const char* replicas_field = "@agent";

inline bool lists_replicas(const v1::Demand::Constraint& one) {
  return one.field() == replicas_field
         && one.kind() == v1::Demand::Constraint::GROUP_BY
         && one.value().empty();
}

} // namespace agora
