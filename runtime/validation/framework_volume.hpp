// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/validation/container_options.hpp"

namespace agora {

/// Whether the volume is the directory with the sandboxes of the container's
/// framework, as log shippers need it. It is the one path that may lead out of
/// a sandbox, and is read-only.
inline bool is_framework_volume(const volume_option& volume) {
  return volume.source == volume_option::kind::sandbox
         && volume.from == "../..";
}

} // namespace agora
