// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_object.hpp"

#include <filesystem>
#include <map>

namespace agora {

/// The contents of files, by their paths within a site's directory.
using site_files = std::map<std::string, std::string>;

/// Where an object is written. No id leads out of the directory.
std::string site_path_of(const site_object& object);

/// A file for each object, and site.yaml. A group without dependencies gets
/// none if another object lies below it.
/// @param tenant Whose site it is; empty for a whole cluster's.
site_files render_site(const site_objects& objects,
                       const std::string& tenant = {});

/// Lists `tenants` as incomplete in site.yaml, and adds what `directory`
/// defines within them, so that an export without them loses nothing.
void keep_tenants(const std::filesystem::path& directory,
                  const std::vector<std::string>& tenants, site_files& files);

/// Makes `files` the only definitions in `directory`. All are written before
/// the first is moved into place, so a full disk leaves no partial site.
/// @param force Allows it to replace and remove the definitions of a site.
/// @returns errc::conflict if it may not, or errc::io_failed.
status write_site(const std::filesystem::path& directory,
                  const site_files& files, bool force);

} // namespace agora
