// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"

/// A queue of shell commands. The program and its test both run this.
agora::durable::framework queue_framework();
