// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// The label of a framework whose tasks get SIGTERM and their grace period at
/// max_completion_time. Those of other frameworks get SIGKILL, as in Mesos.
inline constexpr auto graceful_timeout_label = "agora/graceful-timeout";

} // namespace agora
