// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/projects/sender_pool.hpp"

namespace agora::web {

/// Serves PUT and DELETE of /agora/v1/projects/NAME, on any master. The answer
/// is what the sender has printed.
answer serve_upload(sender_pool& senders, const exchange& asked);

} // namespace agora::web
