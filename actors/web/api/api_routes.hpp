// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/operator/operator_table.hpp"

namespace agora::web {

/// Those of the operator table, and those with handlers of their own.
std::span<const api_route> api_routes();

/// Null for a route without one.
const operator_row* row_of(const api_route& route);

permission permission_of(const api_route& route);

} // namespace agora::web
