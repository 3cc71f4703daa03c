// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora::shim {

/// Without an agent, nothing reports a task's end, and balancers keep its
/// endpoints. So this leaves a process behind that binds the ports without
/// listening: connections are refused, and no other program can take them.
/// That process ends when an agent is back or the record is gone.
///
/// Does nothing while an agent runs. All signals must be blocked.
/// @param ports Such as "31000/tcp"; ends with null.
void hold_ports(char** ports, const char* record_path);

} // namespace agora::shim
