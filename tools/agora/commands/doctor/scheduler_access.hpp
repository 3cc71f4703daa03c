// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/scheduler_survey/scheduler_survey.hpp"
#include "tools/agora/output/console.hpp"

namespace agora::doctor {

/// Sends a GET to every service framework and tenant in `seen`.
std::vector<scheduler_answer> ask_schedulers(const tool_settings& tool,
                                             const Snapshot& seen,
                                             const std::string& path);

/// Adds what the schedulers find, and what the loss of a zone would do.
void add_scheduler_findings(const tool_settings& tool, const Snapshot& seen,
                            std::chrono::seconds stuck_after, Diagnosis& out);

} // namespace agora::doctor
