// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/image_defaults.hpp"
#include "runtime/process/user_lookup.hpp"

#include <filesystem>

namespace agora {

/// @param image A directory of the image cache.
/// @returns errc::malformed_message.
result<image_defaults> read_image_defaults(const std::filesystem::path& image);

/// Resolves USER[:GROUP], each a name or a number, by the image's /etc/passwd
/// and /etc/group. A name that the image lacks may be that of a host's account.
/// @returns errc::not_found.
result<user_ids> look_up_image_user(const std::filesystem::path& image,
                                    const std::string& user);

} // namespace agora
