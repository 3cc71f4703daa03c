// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/image_defaults.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/process/user_lookup.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <optional>

namespace agora {

/// @param image A directory of the image cache.
/// @returns errc::malformed_message; errc::invalid_argument if this host cannot
/// run it.
result<image_defaults> read_image_defaults(const std::filesystem::path& image);

/// Opens with O_PATH. No link leads out of the image. Empty with errno.
/// Of a stacked image's directory, this is only the uppermost part.
unique_fd open_in_image(const std::filesystem::path& image, const char* path);

/// Follows links as the container would.
std::optional<struct stat> stat_in_image(const std::filesystem::path& image,
                                         const std::string& path);

/// Resolves USER[:GROUP], each a name or a number, by the image's /etc/passwd
/// and /etc/group. A name that the image lacks may be that of a host's account.
/// A number that it lacks is in group 0.
/// @returns errc::not_found.
result<user_ids> look_up_image_user(const std::filesystem::path& image,
                                    const std::string& user);

} // namespace agora
