// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::service {

/// A named volume of an app is persistent. A job has no reservations, so its
/// named volume is the shared one with that name in the job's group.
enum class volume_user : uint8_t { app, job };

/// Expands the short key `volumes`: sizes by path, or a list as in Compose. See
/// expand_short_key.
status expand_volumes(const json_value& given, volume_user user,
                      json_value& definition);

} // namespace agora::service
