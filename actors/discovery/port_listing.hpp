// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"

#include <filesystem>

namespace agora::discovery {

/// `proxy`, which also keeps the assigned_ports_file in `work_dir`.
std::shared_ptr<output>
with_port_listing(std::shared_ptr<output> proxy,
                  const std::filesystem::path& work_dir);

} // namespace agora::discovery
