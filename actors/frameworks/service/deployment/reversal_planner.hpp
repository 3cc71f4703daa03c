// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

namespace agora::service {

/// What takes back the creation of a service, which must have a target. Only a
/// deletion by a user destroys data or ends a framework's tasks, so a service
/// with either is scaled to 0.
/// @returns nothing if it is to be deleted.
std::optional<Spec> withdrawn_spec(const service_table& table,
                                   const std::string& id);

/// Makes `change` deploy what was there before a running deployment.
/// @param spared Its services that keep their definitions.
void add_reversal(service_change& change, const service_table& table,
                  const deployment& which,
                  const std::set<std::string>& spared = {});

} // namespace agora::service
