// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"

namespace agora::compose {

/// The text of a service's Dockerfile. Only its builder interprets it.
/// @param build As the model has it, with a local context.
result<std::string> dockerfile_of(const json_value& build);

} // namespace agora::compose
