// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

// What `agora up` and `agora-fetch build` exchange, on the standard streams of
// a command in a build's container. They may be of different releases.
//
//   tool      the request: `name`, `dockerfile`, `context`, buildah's further
//             `arguments`, and `secrets` in base64 by their ids
//   tool      a tree_stream without bytes, in which the `link` of a regular
//             file is its SHA-256
//   builder   `missing`: the numbers of the entries whose bytes it lacks
//   tool      those bytes
//   builder   `image`: the name of the manifest's blob
//   tool      closes the stream once the masters have the image
//
// The builder may send `error` in place of either answer.

namespace agora::images {

/// A variable of a build's task: the base images that its own network does not
/// reach, with spaces between them. The agent pulls these before the task
/// starts, and no step of the build takes part in that.
inline constexpr const char* base_images_variable = "BUILD_BASE_IMAGES";

/// Their directory: below the container's on the agent, and below the builder's
/// root.
inline constexpr const char* base_images_name = "base-images";

/// An image's directory in there, which has skopeo's format `dir`. OCI's format
/// would lose a HEALTHCHECK.
std::string base_image_name(const std::string& reference);

/// Sends JSON after its length. False if the other side is gone.
bool write_message(int stream, const json_value& message);

/// @returns errc::io_failed, also with the text of a message's `error`.
result<json_value> read_message(int stream);

/// The SHA-256 of what is left to read; empty with errno.
std::string hash_of_stream(int file);

} // namespace agora::images
