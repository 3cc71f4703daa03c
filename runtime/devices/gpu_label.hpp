// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace agora {

/// The label of a task's statuses that lists the CDI names of its GPUs. It is
/// not a field, because Mesos' clients may refuse one that they do not know.
inline constexpr const char* gpu_label = "agora.gpus";

} // namespace agora
