// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"
#include "tools/agora/commands/compose/project_sender.hpp"

namespace agora::compose {

/// @returns errc::invalid_config for flags about images that contradict each
///          other.
status check_build_flags(const project_flags& flags, const app_settings& app);

/// The TCP ports of images, by the ids of their services.
using exposed_ports = std::map<std::string, std::vector<uint32_t>>;

/// Builds the images that the leader asks for: in the cluster or, with
/// --registry, on this machine.
status build_images(project_sender& project, const model& source,
                    const translation& site, const project_flags& flags,
                    const Question::Build& asked, Answer& built,
                    exposed_ports& exposed);

} // namespace agora::compose
