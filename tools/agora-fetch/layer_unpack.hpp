// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-fetch/layer_stream.hpp"

namespace agora {

/// Overlayfs would show another tree than umoci makes, or the image is damaged
/// and umoci will say how. Either way the image is flattened.
inline constexpr errc needs_flattening = errc::conflict;

/// What a layer leaves to those below it. Its file `notes` has a record for
/// each: this letter, the path of a directory, and a null byte.
enum class layer_note : char {
  /// The archive has entries in it before any for itself. If a lower layer has
  /// a link there, they belong at its target.
  entered = 'e',
  /// The archive has no entry for it, so it keeps a lower layer's attributes.
  implicit = 'i',
  /// It was made for a whiteout, which must not bring it into being.
  presumed = 'p',
  has_whiteouts = 'w',
};

/// Who mounts an unpacked layer.
enum class layer_use : uint8_t {
  /// The agent's containers, from its layer_store.
  store,
  /// A builder, by overlayfs with `userxattr`.
  build_overlay,
  /// A builder, which binds an image's lowest layer. Whiteouts would show
  /// there.
  build_bind,
};

/// Of all layers of an image.
inline constexpr size_t notes_bytes_limit = size_t{2} << 20;

/// The failure of a system call, by errno.
status unpacking_failure();

/// Makes the directory `layer` of a layer_store from a blob, and from nothing
/// else. It follows no link and replaces no file, so it writes only there.
/// @param on_read Gets the size of each block of the archive.
/// @param on_entry Gets the size of each entry before it is written.
/// @returns their errors; errc::invalid_argument as check_layer does;
/// errc::store_full; needs_flattening. The caller removes what is left.
status unpack_layer(const std::filesystem::path& blob,
                    const std::filesystem::path& layer,
                    const byte_meter& on_read, const byte_meter& on_entry,
                    layer_use use = layer_use::store);

} // namespace agora
