// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/load_settings.hpp"

namespace agora::load {

namespace {

status limit(uint64_t value, uint64_t least, uint64_t most,
             const std::string& name) {
  if (value >= least && value <= most)
    return {};
  return fail(errc::invalid_config, name + ": from " + std::to_string(least)
                                      + " to " + std::to_string(most));
}

} // namespace

status check_settings(const load_settings& settings) {
  if (settings.secure && (settings.real || settings.masters))
    return fail(
      errc::invalid_config,
      "--secure is for emulated agents and a cluster that is started");
  if (settings.network && (settings.real || settings.masters))
    return fail(
      errc::invalid_config,
      "--network is for emulated agents and a cluster that is started");
  for (auto& err :
       {limit(settings.agents, 1,
              settings.real ? real_agents_limit : agents_limit, "--agents"),
        limit(settings.frameworks, 1, frameworks_limit, "--frameworks"),
        limit(settings.tasks, 1, tasks_limit, "--tasks"),
        limit(settings.own_masters, 1, own_masters_limit, "--masters"),
        limit(settings.processes, 1, processes_limit, "--processes"),
        limit(settings.connections, 1, connections_limit, "--connections")})
    if (err)
      return err;
  return {};
}

} // namespace agora::load
