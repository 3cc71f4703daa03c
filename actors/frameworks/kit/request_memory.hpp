// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

#include <optional>

// Keeps requests from exhausting the memory of a managed scheduler. The
// server's own limits suit a process with gigabytes, and a tenant has 128 MiB.

namespace agora::kit {

/// The bytes that the parent has given this scheduler's task, if it tells.
std::optional<size_t> scheduler_memory();

/// A 413 if reading the definitions in `body` would take most of `memory`.
std::optional<http_response> refuse_oversized(std::string_view body,
                                              size_t memory);

} // namespace agora::kit
