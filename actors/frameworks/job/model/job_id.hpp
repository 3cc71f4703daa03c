// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace agora::jobs {

/// Leaves room in a task id for the run, the index and the attempt.
inline constexpr size_t job_id_bytes = 160;

/// The absolute id that `id` names from the folder `base`. A segment has
/// letters of either case, digits, '_', '-' and '.', as Chronos' names have.
/// @returns nothing for other text, and for the root.
std::optional<std::string> resolve_job_id(std::string_view id,
                                          std::string_view base = "/");

} // namespace agora::jobs
