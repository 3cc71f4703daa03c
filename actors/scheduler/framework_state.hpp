// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// The public path of the requests about a framework's state.
#include "actors/state_messages.hpp"
