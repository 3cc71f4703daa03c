// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"

namespace agora::actors_operator {

durable::framework operator_framework();

} // namespace agora::actors_operator
