// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

namespace agora::compose::reader {

/// The first one that has a variable wins.
using variable_chain = std::vector<const variables*>;

/// Replaces $NAME, ${NAME} with its operators, and $$.
std::string interpolate(std::string_view text, const variable_chain& known,
                        reading& shared, place at, size_t depth = 0);

/// Adds the variables of the file that `path` names to `into`. Their values may
/// refer to `known`, and then to `into`.
/// @param raw Whether quotes, comments and $ in values are plain text.
void read_env_file(const node& path, variable_chain known, reading& shared,
                   variables& into, bool raw = false);

} // namespace agora::compose::reader
