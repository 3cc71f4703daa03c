// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/framework_state_settings.hpp"

#include <string>

namespace agora {

status check_settings(const framework_state_settings& settings,
                      const cluster_limits& limits) {
  auto check = [](const char* name, size_t value, size_t most) -> status {
    if (value >= 1 && value <= most)
      return {};
    return fail(errc::invalid_config, std::string{name} + ": from 1 to "
                                        + std::to_string(most) + ", not "
                                        + std::to_string(value));
  };
  if (auto bad = check("framework-state-value-limit (bytes)",
                       settings.value_bytes, limits.state_value_bytes))
    return bad;
  if (auto bad
      = check("framework-state-keys", settings.keys, limits.state_keys))
    return bad;
  if (auto bad = check("keyed-framework-state-keys", settings.keyed_keys,
                       limits.keyed_state_keys))
    return bad;
  if (auto bad = check("keyed-framework-state-limit (bytes)",
                       settings.keyed_total_bytes, limits.state_bytes))
    return bad;
  return check("framework-state-limit (bytes)", settings.total_bytes,
               limits.state_bytes);
}

} // namespace agora
