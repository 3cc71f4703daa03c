// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/exchange.hpp"

namespace agora::mesos {

/// /agora/history, and its tasks, agents and usage: one page, as JSON or CSV.
answer serve_history(master_reader& reader, const exchange& asked);

} // namespace agora::mesos
