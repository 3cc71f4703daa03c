// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "admin_tool.hpp"
#include "arguments.hpp"

// The commands that run one of PostgreSQL's clients. `db` is a database as the
// operator's API shows it.

namespace postgres {

result<std::string> primary_task(const json_value& db);

/// psql or dump. It returns only after a failure.
status run_client(const admin_tool& agora, const arguments& given);

/// Whether the database `app` has a table of its own.
result<bool> has_tables(const admin_tool& agora, const arguments& given,
                        const json_value& db);

/// @returns the database, whose members then restart.
result<json_value> rotate_password(const admin_tool& agora,
                                   const arguments& given);

} // namespace postgres
