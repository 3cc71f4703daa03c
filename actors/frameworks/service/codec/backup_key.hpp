// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/definitions.pb.h"

#include <map>

// The key `backup` of an app: see docs/running/backups.md.

namespace agora::service {

/// The shared volumes that it writes to, each with its first mount's path.
std::map<std::string, std::string> written_shared_volumes(const App& app);

/// The command that reads a dump back; empty if none is known.
std::string restore_command_of(const Backup& rule);

void validate_backup(const App& app, const std::string& path, findings& found);

/// In YAML, `command:` is null, which counts as no key.
void warn_of_blank_dump(const json_value& backup, const std::string& path,
                        findings& found);

/// Refuses a `command` for several volumes without `dumpSuffices`, since a dump
/// of a database lacks the uploads beside it.
/// @param updated The stored app that a partial update changes, or null. One
///        that an earlier release has accepted can still be scaled.
void validate_dump_coverage(const App& app, const App* updated,
                            const std::string& path, findings& found);

} // namespace agora::service
