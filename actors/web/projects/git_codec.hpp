// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/http/http_message.hpp"

#include <istream>

// The lines around the pack of a push, as in gitprotocol-pack(5). git itself
// reads the pack. Its receive-pack would decide by a repository's branches, but
// here the cluster's releases decide, and each master's cache may be behind.

namespace agora::web::git {

struct ref_update {
  /// As in refs/heads/main.
  std::string ref;
  /// Empty to delete it.
  std::string commit;
};

struct push_commands {
  /// None in the probe that git sends before a large push.
  std::vector<ref_update> updates;
  /// Of `git push -o`. One without a value has "true".
  http_fields options;
  bool is_shallow = false;
};

/// Leaves `body` at the beginning of the pack.
/// @returns errc::malformed_message.
result<push_commands> read_commands(std::istream& body);

/// The branches have no commits, so that each push reaches the cluster, also
/// from a shallow clone or after a rollback.
/// @param cached The commits whose objects a client need not send.
std::string push_advertisement(const std::vector<std::string>& branches,
                               const std::vector<std::string>& cached);

/// Has nothing, but lets `git fetch --all` succeed.
std::string fetch_advertisement();

/// What git prints after "remote:". Without text, it keeps a connection alive.
std::string progress(std::string_view text);

/// Ends the answer to a push.
std::string report(const push_commands& commands, bool is_accepted);

} // namespace agora::web::git
