// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/site/site_writer.hpp"

#include <string>
#include <vector>

namespace agora {

/// As much of an id or a role as a valid one can have, and a little more. One
/// that is copied for each of many objects must not multiply the input.
inline std::string clipped_name(const std::string& name) {
  constexpr size_t name_bytes = 1024;
  return name.substr(0, name_bytes);
}

/// What became of one object of a source.
struct imported_object {
  /// Its fields are null if it gets no file, as an agent does not.
  site_object object;
  /// How it differs from the source's.
  std::vector<std::string> adaptations = {};
  /// What a person must settle. With any, `agora apply` skips its file.
  std::vector<std::string> decisions = {};
  /// Its path in the site, which render_import sets; empty for none.
  std::string file = {};
};

struct import_report {
  std::vector<imported_object> objects;
  /// About the site as a whole, such as the answers that were missing.
  std::vector<std::string> notes;
  /// The framework name of the imported Marathon; empty if it is unknown.
  std::string marathon_name;
  /// The tenant that gets the site; empty for none.
  std::string tenant;
};

/// The site's files with report.txt. Records each object's file in `report`.
site_files render_import(import_report& report);

/// Fails if `agora apply` would leave out a definition of the sources. Agents
/// and frameworks do not count, since a site has none.
status check_import_complete(const import_report& report);

/// Decisions come last, where a terminal still shows them.
std::string import_report_text(const import_report& report);

json_value import_report_json(const import_report& report);

} // namespace agora
