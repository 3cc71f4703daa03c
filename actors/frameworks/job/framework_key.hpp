// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace agora::jobs {

/// The key of the job framework beside the service framework `name`.
inline std::string framework_key_for(const std::string& name) {
  return "jobs:" + name;
}

} // namespace agora::jobs
