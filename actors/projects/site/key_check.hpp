// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

namespace agora {

/// During an upgrade, a scheduler of the previous release would run an app
/// without the keys that it does not know. This finds the keys, at any depth,
/// that this release publishes and the scheduler does not. A job's unknown key
/// is an error anyway.
/// @param definitions An app, a pod, a group, or a list of those.
/// @param published The scheduler's answer to GET /agora/keys.
/// @returns errc::version_mismatch, naming the keys, or the error of
///          `published`.
status check_scheduler_keys(const json_value& definitions,
                            const result<json_value>& published);

} // namespace agora
