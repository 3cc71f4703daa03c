// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"

#include <filesystem>
#include <optional>
#include <set>

namespace agora::compose::translator {

// What the translation reads of the files that a project mounts.

/// Files are part of a definition, which may have 100 KiB.
inline constexpr size_t shipped_bytes_limit = 90 << 10;
inline constexpr size_t shipped_files_limit = 99;

bool lies_in(const std::string& path, const std::string& directory);

std::filesystem::file_status status_of(const std::filesystem::path& path);

/// Reads one byte more than fits. A pipe would block, and is not opened.
std::optional<std::string> bytes_of(const std::filesystem::path& path);

/// The same for a file of `root`, unless a link leads out of that.
std::optional<std::string> bytes_within(const std::string& root,
                                        const std::string& file);

bool is_plain_text(const std::string& bytes);

/// The files at or below `root`, up to one more than fit, without Git's. If it
/// cannot list them all, `root` is among them, so that it never seems empty.
std::set<std::string> files_at(const std::string& root);

/// Whether a path means the machine that runs the container, and not data.
bool is_system_path(const std::string& path);

/// Whether a file is there to be written: a database, or an empty file that is
/// mounted by itself.
bool is_data_file(const std::string& bytes, bool is_alone);

/// Whether a bind's source is missing, and no directory can stand in for it.
bool is_missing_file(const json_value& bind);

/// Whether a path is in the project or beside it. The rest of the user's
/// machine, such as ~/.ssh, must not end up in a definition.
bool is_near(const model& project, const std::string& path);

/// Whether it is a part of the user's machine, such as ~/.ssh or /home, rather
/// than data that a cluster should get.
bool is_private(const model& project, const std::string& source);

/// For a file of the bind `root`. Everyone who may read a definition sees its
/// files.
bool is_secret_file(const model& project, const std::string& root,
                    const std::string& file);

} // namespace agora::compose::translator
