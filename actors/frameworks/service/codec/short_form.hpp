// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

namespace agora::service {

/// All that defines an app, a pod or a framework, with Agora's own keys, and
/// without those that the API derives, such as `version`.
json_value full_form(const Spec& spec);

/// The full form without defaults. Reading it gives the same definition.
json_value short_form(const Spec& spec);

} // namespace agora::service
