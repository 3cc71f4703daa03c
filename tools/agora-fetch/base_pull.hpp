// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/fetch_protocol.hpp"

#include <optional>
#include <span>

namespace agora {

/// Copies a builder's base images into the working directory, which is its
/// container's; see runtime/images/build_protocol.hpp.
/// @param login The contents of the task's secret, if it has one.
/// @param words Each reference, and then "secure" or "insecure".
status pull_base_images(pull_plan plan, const std::optional<std::string>& login,
                        std::span<char*> words);

} // namespace agora
