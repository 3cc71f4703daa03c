// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

// Nobody can read the value of a secret variable. So the Compose files get a
// placeholder, and the definitions then name the secret in its place.

namespace agora::compose {

/// The value of the secret variable `name` while the files are read.
std::string secret_placeholder(const std::string& name);

/// Replaces the placeholders in the services' variables and in the contents of
/// secrets. Any other one becomes a finding that needs a decision.
void use_secret_variables(const model& source, translation& site);

} // namespace agora::compose
