// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/access_log.hpp"
#include "actors/security/https_poll.hpp"
#include "tools/agorad/discovery/discovery_node.hpp"

namespace agora {

/// Refuses flags of outputs that contradict each other or would have no effect.
/// @returns errc::invalid_config.
status check_output_settings(const discovery_node_settings& settings);

/// Null if `settings` ask for none.
std::shared_ptr<discovery::access_log>
make_access_log(const discovery_node_settings& settings,
                const std::filesystem::path& work_dir);

/// Makes the outputs that `settings` ask for. Only for the process that has
/// locked `work_dir`, because they adopt the proxies that run there.
/// @param masters Where the proxies of a secure cluster get certificates.
result<std::vector<std::shared_ptr<discovery::output>>> make_discovery_outputs(
  caf::actor_system& system, const discovery_node_settings& settings,
  const std::filesystem::path& work_dir,
  const std::shared_ptr<https::link_slot>& masters,
  const std::vector<discovery::scheduler_urls_ptr>& sources,
  const std::shared_ptr<discovery::access_log>& requests);

/// Splits the value of `flag` at commas.
/// @returns errc::invalid_config unless all parts are http or https URLs.
result<std::vector<std::string>> read_urls(const std::string& flag,
                                           const std::string& text);

} // namespace agora
