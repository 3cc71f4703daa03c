// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/history_report/question.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::history {

/// An event, a task or an agent, by the kind of the question. All rows of one
/// question have the same keys.
json_value report_row(const question& asked, const Event& event);

json_value report_row(const question& asked, const Usage& usage);

} // namespace agora::history
