// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// Programs written against earlier releases may include this path.
#include "actors/agent_messages.hpp"
