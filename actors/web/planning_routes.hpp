// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

// The routes that decide with actors/planning, by the caller's rights. Their
// bodies and answers are in proto/agora/planning/requests.proto.

namespace agora::web {

/// POST: AdviceRequest, Advice.
answer serve_advice(master_reader& reader, const exchange& asked);

/// POST: DrillRequest, drill::Report.
answer serve_drill(master_reader& reader, const exchange& asked);

/// GET: the doctor::Diagnosis of a drill of each zone.
answer serve_zone_drill(master_reader& reader, const exchange& asked);

/// POST /agora/drill: the same, for the workloads that the client has read.
answer serve_posted_drill(master_reader& reader, const exchange& asked);

/// POST: MoveRequest, volume::TransferList. A repeat with the same
/// Idempotency-Key gets the first answer.
answer serve_move(master_reader& reader, const exchange& asked);

/// POST starts, GET shows and DELETE cancels: RebalanceRequest, Rebalance. The
/// last two take the request's fields as parameters.
answer serve_rebalance(master_reader& reader, const exchange& asked);

} // namespace agora::web
