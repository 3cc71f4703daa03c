// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/configuration/address_lists.hpp"
#include "actors/frameworks/service/model/instance_variables.hpp"
#include "runtime/validation/sandbox_file_rules.hpp"

#include "agora/v1/offers.pb.h"

namespace agora::service {

/// The variables that depend on the framework and its catalog.
task_variables catalog_variables(const service_scope& scope,
                                 const address_lists& lists);

/// The lists that a file's template names.
std::vector<const address_list*> lists_in(const ConfigFile& file,
                                          const address_lists& lists);

bool are_complete(const std::vector<const address_list*>& lists);

/// An instance's files, in the order of its definition.
/// @returns errc::too_large.
result<sandbox_file_list> render_files(const service_scope& scope,
                                       const Spec& spec,
                                       const InstanceRecord& record,
                                       const address_lists& lists);

/// Gives each task of a LAUNCH or LAUNCH_GROUP its description and its files.
/// Those that wait for a list, or cannot be rendered, are left pending.
void add_files(v1::Offer::Operation& launch, const service_scope& scope,
               const Spec& spec, const InstanceRecord& record,
               const address_lists& lists);

} // namespace agora::service
