// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/notifier/notifier.hpp"

namespace agora::notify {

/// Those of a real master: HTTP to schedulers and webhooks, and SMTP.
outside_calls remote_calls_of(const mesos::master_handles& node,
                              bool is_secure);

} // namespace agora::notify
