// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

namespace agora::web {

/// Starts the restore that a RestoreRequest names, with the caller's rights.
/// The cluster finishes it without the client.
answer serve_restore(master_reader& reader, const exchange& asked);

} // namespace agora::web
