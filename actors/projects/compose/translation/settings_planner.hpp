// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

// A release of changed settings has neither binds nor build contexts. So it
// translates the kept Compose files twice, with the old and the new variables,
// and applies the difference to the definitions that the cluster has.

namespace agora::compose {

/// What a release keeps of its Compose files. It has no secret's value.
json_value source_to_keep(const model& source);

/// The stored variables that a release was made with.
variables stored_in_source(const json_value& kept);

/// The names whose values differ, or that only one side has.
std::set<std::string> changed_variables(const variables& before,
                                        const variables& after);

/// Reads the kept files.
/// @param stored The variables in place of the release's stored ones.
/// @param renewed Those that also go before its shell and its --env-file.
result<model> read_kept_source(const json_value& kept, const variables& stored,
                               const std::set<std::string>& renewed);

/// @returns errc::conflict if the difference involves local files.
status check_needs_no_files(const model& before, const model& after);

/// Applies the difference between two translations of a service to `deployed`.
/// @returns errc::conflict if a list has changed in both.
status apply_difference(const site_object& before, const site_object& after,
                        json_value& deployed);

} // namespace agora::compose
