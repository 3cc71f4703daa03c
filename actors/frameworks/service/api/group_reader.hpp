// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::service {

/// Adds a group's definition to `change`. Each of `apps`, `pods` and `groups`
/// that is given replaces what the group has of that kind; the others stay.
/// @param base What the definition's id is resolved against; the group itself
///        if it has none.
/// @returns the group's id.
std::string read_group(json_value definition, const std::string& base,
                       const service_table& table, service_change& change,
                       findings& found);

/// Adds an app, a pod, a group or an array of them. A group deletes nothing
/// that another item defines.
/// @returns their ids.
std::vector<std::string> read_definitions(json_value definitions,
                                          const service_table& table,
                                          service_change& change,
                                          findings& found);

/// Adds the deletion of a group and of all that it holds. The root stays.
void remove_group(const std::string& id, const service_table& table,
                  service_change& change);

/// What a service was at a version of its group; null if it did not exist.
const Spec* spec_at(const service_entry& service, timestamp version);

/// Adds the return of a group's services to `version`.
void restore_services(const std::string& id, timestamp version,
                      const service_table& table, service_change& change);

/// Whether `version` is one of the group's kept versions.
bool has_version(const GroupRecord& group, timestamp version);

} // namespace agora::service
