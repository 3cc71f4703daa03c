// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

namespace agora::web {

/// /agora/history, and its tasks, agents and usage: one page, as JSON or CSV.
answer serve_history(master_reader& reader, const exchange& asked);

} // namespace agora::web
