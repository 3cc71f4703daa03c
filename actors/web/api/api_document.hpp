// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

namespace agora::web {

/// The OpenAPI document of api_routes, with schemas from their messages.
/// @param version Agora's.
json_value make_api_document(const std::string& version);

} // namespace agora::web
