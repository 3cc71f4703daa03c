// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/frameworks/service/service_machine.hpp"

namespace agora::service {

/// The routes that read or change the state. They refer to both arguments.
std::vector<kit::api_route> state_routes(service_machine& machine,
                                         const std::string& epoch);

} // namespace agora::service
