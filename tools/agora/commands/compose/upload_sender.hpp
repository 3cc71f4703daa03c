// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace agora::compose {

/// The whole life of a master's child for one upload; see
/// runtime/contract/project_uploads.hpp.
/// @returns its exit status.
int send_upload(const std::string& directory, const std::string& master);

} // namespace agora::compose
