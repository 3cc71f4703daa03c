// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

namespace agora::service {

enum class definition_kind : uint8_t { app, pod, group };

/// A definition does not name its kind; its keys tell.
inline definition_kind kind_of_definition(const json_value& definition) {
  if (!definition["containers"].is_null())
    return definition_kind::pod;
  for (const auto* key : {"apps", "pods", "groups"})
    if (!definition[key].is_null())
      return definition_kind::group;
  return definition_kind::app;
}

} // namespace agora::service
