// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "runtime/json/json_value.hpp"

namespace agora::service {

struct sorted_volumes {
  json_array persistent;
  json_array others;
};

/// Refuses the kinds of volumes that Agora lacks, in an app's or a pod's list.
sorted_volumes sort_volumes(const json_value& volumes, const std::string& path,
                            findings& found);

} // namespace agora::service
