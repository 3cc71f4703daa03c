// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace agora {

/// The byte at which a key or an item begins in YAML or JSON, for messages.
/// @param path Keys and decimal indexes. It is followed as far as it exists.
size_t yaml_offset_of(const std::string& text,
                      const std::vector<std::string>& path);

} // namespace agora
