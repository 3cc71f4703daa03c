// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

// What `agora up` and `agora-fetch build`, which becomes agora-buildkit,
// exchange on the standard streams of a command in a build's container. They
// may be of different releases.
//
//   tool      the request; see tools/agora-buildkit/protocol.go
//   builder   `inputs`: what the steps read, as in inputs_annotation
//   tool      those files, as a tree_stream without bytes in which the `link`
//   of
//             a regular file is its SHA-256, and a path is ./CONTEXT/PATH
//   builder   `missing`: the numbers of the entries whose bytes it lacks
//   tool      those bytes
//   builder   `image`: the name of the manifest's blob
//   tool      closes the stream once the masters have the image
//
// In place of any answer, the builder may send `error`, or `needs`: the base
// images for base_images_variable in another attempt.

namespace agora::images {

/// Beside agorad.
inline constexpr const char* buildkit_program = "agora-buildkit";

/// On the manifest of a built image: a text with a JSON object. Its `paths` has
/// the patterns that the steps name in each local context, and `downloads` says
/// whether a step reads a URL.
inline constexpr const char* inputs_annotation = "agora.build.inputs";

/// A variable of a build's task: the base images that it cannot pull by itself,
/// with spaces between them. The agent pulls these before the task
/// starts, and no step of the build takes part in that.
inline constexpr const char* base_images_variable = "BUILD_BASE_IMAGES";

/// Their directory: below the container's on the agent, and below the builder's
/// root.
inline constexpr const char* base_images_name = "base-images";

/// An image's directory in there, which has skopeo's format `dir`. OCI's format
/// would lose a HEALTHCHECK.
std::string base_image_name(const std::string& reference);

/// The TCP ports that an image's configuration exposes, in ascending order.
std::vector<uint32_t> tcp_ports_of(const json_value& configuration);

/// Sends JSON after its length. False if the other side is gone.
bool write_message(int stream, const json_value& message);

/// @returns errc::io_failed, also with the text of a message's `error`.
result<json_value> read_message(int stream);

/// The SHA-256 of what is left to read; empty with errno.
std::string hash_of_stream(int file);

} // namespace agora::images
