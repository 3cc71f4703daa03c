// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/session/tool.pb.h"

#include <functional>

namespace agora::service {

/// Asks the leading master, and blocks.
using master_query
  = std::function<result<session::ToolResponse>(session::ToolRequest)>;

/// Why the definitions of a dry run would not work, as a list of {id, code,
/// message}. None is an error: a secret or an agent may come later.
/// @param plan Has `frameworkId`, and the `samples` of launch_sample().
result<json_array> find_obstacles(const master_query& ask,
                                  const json_value& plan);

/// Why no task can mount the named volumes `ids` of a role.
std::vector<std::string> volume_obstacles(const master_query& ask,
                                          const std::string& role,
                                          const json_value& ids);

} // namespace agora::service
