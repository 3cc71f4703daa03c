// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <filesystem>

namespace agora::load {

/// Makes the key of a run's own secure cluster.
status write_cluster_key(const std::filesystem::path& key_file);

/// Gives this process an agent's certificate, or else the administrator's
/// token.
status use_cluster_key(const std::filesystem::path& key_file, bool as_agent);

} // namespace agora::load
