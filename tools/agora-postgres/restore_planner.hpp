// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database_handler.hpp"

namespace postgres {

/// The record of members that start from an archive of `source`: the one that
/// was written at that time. It has the source's id and keys.
/// @param at Seconds since the epoch; null for all commits.
/// @param is_lost What is archived will do, although there is no primary.
result<database> plan_restore(const database_handler& source,
                              const json_value& at, bool is_lost, moment now);

} // namespace postgres
