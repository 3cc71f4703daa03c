// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process/tenant_program.hpp"

#include "runtime/contract/own_schedulers.hpp"

namespace agora {

void relocate_tenant_program(v1::CommandInfo& command,
                             const std::filesystem::path& programs) {
  if (!runs_own_scheduler(command))
    return;
  const std::filesystem::path stored = command.value();
  if (std::error_code ignored;
      !stored.is_absolute() || std::filesystem::exists(stored, ignored))
    return;
  command.set_value(programs / stored.filename());
  if (!command.arguments().empty())
    command.set_arguments(0, command.value());
}

} // namespace agora
