// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/site/site_writer.hpp"

#include <string>
#include <vector>

namespace agora {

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

/// Decisions come last, where a terminal still shows them.
std::string import_report_text(const import_report& report);

json_value import_report_json(const import_report& report);

} // namespace agora
