// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// A task's label with the host ports that its user has not named, as
/// "31000,31007". The agent's `task-ports` says who reaches them.
inline constexpr const char* assigned_ports_label = "agora.assigned-ports";

/// In a balancer's work directory: its service ports that no user has named or
/// published, in the same form. The agent of its machine reads it.
inline constexpr const char* assigned_ports_file = "assigned-ports";

} // namespace agora
