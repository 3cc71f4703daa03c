// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>

namespace agora {

/// Converts the value of --resources to the form `cpus:4;mem:1024`. It may also
/// be a JSON array of Mesos resources, or file://PATH with either form.
/// @returns errc::invalid_config, naming the setting and the cause.
result<std::string> expand_resources_flag(std::string_view value);

} // namespace agora
