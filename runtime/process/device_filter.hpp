// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/isolation_spec.hpp"

namespace agora {

/// Replaces the accesses that fail with EPERM in a v2 cgroup. Descriptors that
/// are open keep working. False with errno.
bool deny_devices(const std::string& cgroup,
                  const std::vector<device_rule>& denied);

} // namespace agora
