// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

namespace agora::service {

/// Adds the defaults that follow from the app's image and network.
void add_container_defaults(const App& app, json_value& defaults);

/// `value` without the keys that have their defaults.
/// @param type Of `value` or of its items; null if they are no messages.
/// @param special Defaults that override the schema's, in the shape of `value`.
json_value shortened(const json_value& value,
                     const google::protobuf::Descriptor* type,
                     const json_value& special = {});

} // namespace agora::service
