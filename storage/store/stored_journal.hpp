// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/journal/journal_files.hpp"
#include "storage/store/data_directory.hpp"
#include "storage/store/write_batch.hpp"

#include <rocksdb/db.h>

#include <cstdint>
#include <functional>
#include <string_view>

namespace agora {

/// The key of the number of the last journal record that the database has. No
/// user's key begins with a zero.
inline constexpr std::string_view journal_mark_key{"\0journal", 8};

/// The journal of a directory of format 2, checked; no files for other formats.
/// Changes nothing.
/// @returns errc::store_corrupt also if there is none where one must be;
///          errc::io_failed.
result<journal_files> look_at_journal(const data_directory& directory);

/// Up to which record of `journal` the database has all.
/// @returns errc::store_corrupt if files are missing that were between the two;
///          errc::io_failed.
result<uint64_t> last_in_database(rocksdb::DB& database,
                                  const journal_files& journal,
                                  const data_directory& directory);

/// Hands over the changes of the records behind `after`, in order, with the
/// number of each.
/// @returns as `to`; errc::store_corrupt if a record has none; errc::io_failed.
status visit_batches(const journal_files& journal, uint64_t after,
                     const std::function<status(write_batch&&, uint64_t)>& to);

} // namespace agora
