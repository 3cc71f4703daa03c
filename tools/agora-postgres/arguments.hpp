// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "database.hpp"

namespace postgres {

extern const char* const usage;

/// A command line of `agora-postgres`.
struct arguments {
  std::string verb;
  std::string id;
  std::string tenant;
  std::string base_image;
  /// The dump of an import; empty for standard input.
  std::string file;
  /// The major version of an upgrade.
  double version = 0;
  /// What follows "--", for psql or pg_dump.
  std::vector<std::string> passed_on;
  /// The body of the request, as far as flags give it.
  json_value body = json_object{};
  bool wants_help = false;
  bool wants_json = false;
  bool waits = true;
  bool rebuilds = false;
  bool replaces = false;
  bool is_sure = false;
  bool undoes = false;
  /// No flag: the token is only for one project.
  bool is_of_project = false;
};

/// @param now For a time of day without a date.
result<arguments> read_arguments(std::vector<std::string> words, moment now);

} // namespace postgres
