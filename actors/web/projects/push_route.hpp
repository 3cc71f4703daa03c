// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/projects/sender_pool.hpp"

namespace agora::web {

/// Serves git's smart HTTP below /git/NAME, on any master. A push is accepted
/// exactly if its sender succeeds.
/// @param caches The directory for the objects of earlier pushes.
answer serve_push(sender_pool& senders, const std::filesystem::path& caches,
                  const exchange& asked);

} // namespace agora::web
