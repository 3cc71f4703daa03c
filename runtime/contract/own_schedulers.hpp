// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

#include <algorithm>
#include <filesystem>

namespace agora {

/// Whether a task is a tenant's scheduler, or another managed framework that
/// comes with Agora, such as agora-postgres.
inline bool runs_own_scheduler(const v1::CommandInfo& command) {
  auto has = [&](const char* name) {
    return std::ranges::count(command.environment().variables(), name,
                              &v1::Environment::Variable::name)
           > 0;
  };
  if (command.shell())
    return false;
  auto name = std::filesystem::path{command.value()}.filename().string();
  // A parent sets the first for its tenants, and for no other framework.
  return (name == "agorad" && has("AGORA_SERVICE_PORTS"))
         || (name.starts_with("agora-") && has("AGORA_MANAGED_ID"));
}

} // namespace agora
