// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/network_driver.hpp"

// Puts the network namespace `group`/net of a task or a pod on the cluster
// network. Its Member is in the file `group`/member. These calls block.

namespace agora::network {

/// Gives it an interface, and waits for its rules.
/// @param number, key As for cni_attachments::add.
status attach_task(network_driver& driver, const std::filesystem::path& group,
                   int number, const std::string& key,
                   const std::string& tenant, const v1::NetworkInfo& wanted);

/// Undoes `attach_task`, if there was one, and releases its other interfaces.
/// @param present As for cni_attachments::release.
status detach_task(network_driver& driver, const std::filesystem::path& group,
                   const cni_networks& present);

/// Tells the driver of the tasks of an earlier process.
void adopt_tasks(network_driver& driver, const std::filesystem::path& groups);

} // namespace agora::network
