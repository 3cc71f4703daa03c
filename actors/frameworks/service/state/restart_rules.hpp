// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

namespace agora::service {

// When and as what the instances of an app with `dockerRules` start.

/// The instances of `spec` that its restart policy leaves ended.
const EndedInstances& ended_of(const service_entry& service, const Spec& spec);

/// Its `instances`, without those that have done their work.
size_t lasting_instances(const service_entry& service, const Spec& spec);

/// Applies the restart policy to an instance whose command has ended by itself.
/// @returns whether it has done its work, so that its end is no failure.
bool take_command_end(service_table& table, service_entry& service,
                      const InstanceRecord& record, bool has_succeeded);

/// Scaling to 0 and back starts an ended app again.
void forget_ends_at_zero(service_table& table, service_entry& service);

/// InstanceRecord.container for a new instance: that of one which has ended on
/// its agent, or else the lowest that is free.
uint32_t choose_container(service_entry& service, const InstanceRecord& record);

/// Whether the app's newest version runs or has run, or is not meant to.
bool has_started(const service_table& table, const std::string& id);

/// The first app of its `afterStart` that a release waits for; empty for none.
std::string awaited_start(const service_table& table,
                          const service_entry& service);

/// Whether an app of its `afterStart` is still being deployed. Many programs
/// exit until their database is up, which is no crash loop.
bool has_unready_peer(const service_table& table, const App& app);

} // namespace agora::service
