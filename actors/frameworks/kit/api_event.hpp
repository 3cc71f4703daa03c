// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::kit {

/// "2026-12-25T22:18:33.123Z".
std::string format_time(timestamp time);

/// Adds `eventType` and `timestamp` to `fields`.
api_event make_event(const std::string& type, json_object fields,
                     timestamp now);

} // namespace agora::kit
