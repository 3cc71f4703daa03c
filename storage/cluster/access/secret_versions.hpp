// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/access/access_table.hpp"

// `up` stores each value of a secret as a record of its own, NAME@VERSION, so
// that a release can name it. A command stores the plain record NAME, which
// erases all versions: no rollback can then revive a leaked key. So versions
// are always newer than the plain record.

namespace agora {

access_table::record_range versions_of_secret(const access_table& table,
                                              std::string_view role,
                                              std::string_view name);

/// The latest version, or else the plain record; null if there is neither.
const session::AccessRecord* newest_secret(const access_table& table,
                                           std::string_view role,
                                           std::string_view name);

/// The record that a release's reference stands for: its version, or else the
/// plain record, or else the latest version. Null if there is none.
const session::AccessRecord* released_secret(const access_table& table,
                                             std::string_view role,
                                             std::string_view reference);

/// Does nothing unless `record` is a secret's plain record.
void erase_secret_versions(access_table& table,
                           const session::AccessRecord& record,
                           write_batch& changes);

/// Whether the top-level role of `secret` has room for that new record.
/// @returns errc::limit_reached.
status check_room_for_secret(const access_table& table,
                             const session::StoredSecret& secret);

} // namespace agora
