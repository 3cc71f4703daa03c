// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

namespace agora::discovery {

/// What keeps instances from being routed, with the first host of each cause.
std::vector<std::string> instance_notes(const catalog::Service& service);

} // namespace agora::discovery
