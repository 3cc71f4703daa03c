// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/container_options.hpp"

#include <string>

namespace agora {

/// Applies one option of `docker run`, named without its dashes.
/// @returns errc::invalid_argument, naming it, for a bad value or an option
/// that
///          Agora does not support.
status apply_docker_parameter(const std::string& key, const std::string& value,
                              container_options& to);

} // namespace agora
