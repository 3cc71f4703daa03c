// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/sizes/size_planner.hpp"

namespace agora {

json_value advice_as_json(const advice_row& row);

/// A table, and what all of it would free.
std::string advice_view(const std::vector<advice_row>& rows, bool colour);

} // namespace agora
