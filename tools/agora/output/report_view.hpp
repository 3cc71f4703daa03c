// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/history_report/question.hpp"
#include "runtime/json/json_value.hpp"

namespace agora {

/// A report of the history as a table, below a line with its times and zone.
/// Events are shown oldest first.
std::string report_view(const history::question& asked,
                        const json_value& answer, bool colour);

} // namespace agora
