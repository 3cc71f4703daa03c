// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/site/key_probe.hpp"

namespace agora {

/// During an upgrade, an older scheduler would run an app without the keys that
/// it does not know. This finds the keys, at any depth, that this release
/// publishes and the scheduler does not. A job's unknown key is an error
/// anyway.
/// @param definitions An app, a pod, a group, or a list of those.
/// @param published The scheduler's answer to GET /agora/keys.
/// @param ask For key_probe; called only if there is no such answer.
/// @returns errc::version_mismatch, naming the keys.
status check_scheduler_keys(const json_value& definitions,
                            const result<json_value>& published,
                            const key_probe::dry_run& ask);

} // namespace agora
