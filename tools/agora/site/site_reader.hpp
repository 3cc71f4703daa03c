// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_object.hpp"

#include <filesystem>
#include <optional>

namespace agora {

/// Marks a directory as a whole site, and has the version of the format.
inline constexpr auto site_marker = "site.yaml";
inline constexpr int site_format = 1;

/// What a directory or a file defines.
struct site_contents {
  site_objects objects;
  /// Whose site site.yaml says it is: a tenant's path, or empty. Unset for a
  /// part of a site.
  std::optional<std::string> owner;
  /// The tenants that did not answer the export, as site.yaml lists them.
  std::vector<std::string> incomplete;
  /// Whether site.yaml says that the site has all jobs. One that was exported
  /// before there were any says nothing about them.
  bool covers_jobs = false;
  /// Each names its file.
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
};

/// The sorted, relative paths of the YAML and JSON files below `directory`,
/// without hidden files and directories.
/// @returns errc::io_failed, also for a link to a directory, and for such a
///          name on a pipe, a socket or a device.
result<std::vector<std::string>>
list_definition_files(const std::filesystem::path& directory);

/// Parses JSON or YAML, as the file's extension or else its text says.
/// @returns errc::malformed_message, which names the file.
result<json_value> parse_definitions(const std::string& text,
                                     const std::string& file);

/// Adds the documents of one file. Of their keys, it checks only those that say
/// which object is meant.
void read_site_text(const std::string& text, const std::string& file,
                    site_contents& into);

/// Reads a directory, a file, or standard input for "-".
site_contents read_site(const std::string& path);

/// Gives `tenant` the objects that name none. Those outside of it, and those
/// that are defined twice, are errors.
void settle_site(site_contents& site, const std::string& tenant);

} // namespace agora
