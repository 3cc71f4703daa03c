// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

namespace agora::web {

/// Streams the leader's state as the file of `agora backup`, at the client's
/// pace. A failure breaks the stream, so no part passes for the whole.
answer send_backup(const master_handles& node, const exchange& asked);

} // namespace agora::web
