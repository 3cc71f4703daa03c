// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

// The identity of a volume's data is the target of the link `.data/INODE.BIRTH`
// on the volume's disk. With that name it follows each rename of the directory,
// and a directory that is made in its place lacks it. No task sees it.
//
// A full disk may refuse a mark, which must not keep a task from its data. So
// nothing here fails; `adopt_data` marks such a volume later.

namespace agora {

/// Empty if the directory is missing or has no mark.
std::string data_id_of(const std::filesystem::path& volume);

/// Marks the directory, durably, unless it has a mark.
/// @param id Empty for a new identity.
void mark_data(const std::filesystem::path& volume, std::string id = {});

/// As data_id_of, but first marks a directory that has files and no mark: one
/// of an older release, or one that an operator has put there.
std::string adopt_data(const std::filesystem::path& volume);

/// Before the directory is deleted.
void unmark_data(const std::filesystem::path& volume);

} // namespace agora
