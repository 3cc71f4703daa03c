// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/store/write_batch.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace agora {

/// The changes in a journal's record, in their order; nothing if it is
/// malformed. Each has its kind in one byte, the sizes of key and value in four
/// each, lowest byte first, and then both.
std::optional<write_batch> decode_batch(std::string_view bytes);

/// Appends `batch` to `to`, as decode_batch reads it.
void encode_batch(const write_batch& batch, std::string& to);

} // namespace agora
