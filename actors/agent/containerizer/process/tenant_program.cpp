// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process/tenant_program.hpp"

#include <algorithm>

namespace agora {

void relocate_tenant_program(v1::CommandInfo& command,
                             const std::filesystem::path& programs) {
  // A parent sets this variable for its tenants, and for no other framework.
  auto is_tenant = std::ranges::count(command.environment().variables(),
                                      "AGORA_SERVICE_PORTS",
                                      &v1::Environment::Variable::name)
                   > 0;
  if (!is_tenant || command.shell())
    return;
  const std::filesystem::path stored = command.value();
  if (std::error_code ignored; !stored.is_absolute()
                               || stored.filename() != "agorad"
                               || std::filesystem::exists(stored, ignored))
    return;
  command.set_value(programs / "agorad");
  if (!command.arguments().empty())
    command.set_arguments(0, command.value());
}

} // namespace agora
