// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"

// Steps and consoles run another command in the container of an app or a job.

namespace agora::service {

/// Their `args` begin with a program, so no entrypoint may precede them.
/// @pre The task has an image.
void drop_entrypoint(App& task);

/// Drops ports, labels, priorities, and the rules on when it starts.
void drop_instance_keys(App& task);

/// Gives it a command that only keeps the container for `exec`, and no `init`.
/// @pre The task has an image.
void make_idle(App& task);

} // namespace agora::service
