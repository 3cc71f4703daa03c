// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

// An agent retains what an instance has written to the VOLUMEs of its image;
// see v1::ImageVolumes. These functions lead the next instance to that data.

namespace agora::service {

/// Tells the agent what to do with the VOLUMEs of the task's image.
void add_image_volumes(v1::TaskInfo& task, const service_entry& service,
                       const Spec& spec, const InstanceRecord& record);

/// Remembers or forgets the predecessor, when instance `id` has ended.
void note_predecessor(service_table& table, service_entry& service,
                      const std::string& id);

/// The predecessor on whose agent the app must make its first reservation, or
/// its volumes would start empty. Null for none.
const Predecessor* binding_predecessor(const service_table& table,
                                       const service_entry& service,
                                       const Spec& spec);

/// Whether the instance's successor in `release` is sure to get the data that
/// the instance's agent retains.
bool inherits_data(const service_entry& service, const instance& which,
                   const App& release);

} // namespace agora::service
