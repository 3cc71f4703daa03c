// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_settings.hpp"
#include "runtime/base/result.hpp"
#include "storage/cluster/cluster_state.hpp"

#include "agora/session/tool.pb.h"

#include <cstdint>

namespace agora {

/// Answers a read from what one master has applied, whether it leads or not:
/// others may have gone on without it, and the answer says where it stands.
/// Only the log counts here: who is attached is who was, as far as it tells.
/// @param state What the master has applied, up to `applied_index`.
/// @returns errc::conflict: the log does not tell this, or the master belongs
///          to no cluster yet; errc::not_found.
result<session::ToolResponse> own_view(const session::ToolRequest& asked,
                                       const cluster_state& state,
                                       uint64_t applied_index,
                                       const master_settings& settings);

} // namespace agora
