// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/views.hpp"

namespace agora {

/// Sets `cpus_used` of those in `now` that are in `before`, and sorts the
/// busiest first.
void add_cpu_use(const session::ContainerList& before,
                 session::ContainerList& now);

/// The table of `agora top`.
std::string view_of(const session::ContainerList& list, size_t rows_limit,
                    const view_style& style);

/// "full", "partial" or "none", and "strict" if it is; "-" if it is not known.
std::string isolation_summary(const session::AgentSummary& agent);

/// What agents cannot isolate, one line for each reason.
std::string isolation_notes(const session::AgentList& list);

} // namespace agora
