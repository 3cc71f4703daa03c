// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"

// Each function rewrites a short form in its long one. It leaves values of
// other types alone, for `complete` to refuse.

namespace agora::compose::reader {

/// A scalar becomes a list of one.
void expand_list(node& value, const scope& in);
/// A list of NAME=VALUE becomes a map. A lone NAME has null.
void expand_pairs(node& value, const scope& in);
/// A map or a list becomes a list of HOST=ADDRESS.
void expand_hosts(node& value, const scope& in);
void expand_dependencies(node& value, const scope& in);
void expand_path(node& value, const scope& in);
/// A path, unless it names a repository, an image or a service.
void expand_context(node& value, const scope& in);
/// Splits text into words, without a shell.
void expand_command(node& value, const scope& in);
void expand_test(node& value, const scope& in);
void expand_ports(node& value, const scope& in);
void expand_mount(node& value, const scope& in);
void expand_device(node& value, const scope& in);
void expand_secret_use(node& value, const scope& in);
/// Of a network, volume, secret or config.
void expand_resource(node& value, const scope& in);
/// Warns if Compose changes the spelling of an unquoted value.
void expand_value(node& value, const scope& in);

} // namespace agora::compose::reader
