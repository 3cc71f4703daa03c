// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"

#include <thread>

namespace agora::notify {

/// Sends notifications while this master leads: it polls, compares, delivers
/// and records. The thread must end before the actor system.
std::jthread start_notifier(const mesos::master_handles& node, bool is_secure);

} // namespace agora::notify
