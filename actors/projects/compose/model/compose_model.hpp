// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>

namespace agora::compose {

using variables = std::map<std::string, std::string, std::less<>>;

/// Keys and decimal indexes, such as {"services", "web", "ports", "0"}.
using model_path = std::vector<std::string>;

/// Nobody can read a secret variable, so its stored value is its name between
/// these two. They are noncharacters of Unicode, which no text has.
inline constexpr std::string_view placeholder_start = "\uFDD0";
inline constexpr std::string_view placeholder_end = "\uFDD1";

/// Which project to read. The COMPOSE_* variables fill in what is empty.
struct model_options {
  /// Later files override earlier ones. Without any, compose.yaml and its
  /// override are searched from `working_directory` upwards.
  std::vector<std::string> files;
  std::string project_name;
  /// In place of the project's .env.
  std::vector<std::string> env_files;
  std::vector<std::string> profiles;
  /// Absolute; the process's own if empty.
  std::string working_directory;
  /// The shell's variables. The reader takes none from the process.
  variables environment;
  /// Gives a project's stored variables, by its name. They go before those of
  /// .env, which is mostly for development, but not before `env_files`.
  std::function<variables(const std::string&)> stored = {};
  /// Whether `env_file: .env` may lack its file even without stored variables.
  bool may_lack_env_file = false;
  /// If set, these are all the files that exist, by their absolute paths.
  std::optional<variables> kept_files = {};
  /// The variables, secrets and .env with which `up` may override stored ones.
  std::vector<std::string> overrides = {};
};

/// Where the values came from that a project's files ask for.
struct variable_uses {
  /// The project's variables in the cluster.
  variables stored;
  /// Those that the shell has replaced by other values.
  std::set<std::string> replaced;
  /// Those that nothing asks for.
  std::set<std::string> unused;
  /// The variables that only .env has.
  std::set<std::string> of_env_file;
  /// The variables whose values are the contents of secrets or configs.
  std::set<std::string> contents;
};

/// A project with its files merged, its variables replaced, and every key in
/// its long syntax.
struct model {
  /// As `docker-compose config --format json` prints it: paths are absolute,
  /// and inactive services and unused resources are left out. But `$` is not
  /// doubled, and `x-agora` is the only extension that is kept, with its
  /// numbers as they are spelled.
  json_value project;
  /// Absolute: that of the first file.
  std::string directory;
  /// The shell's variables over those of .env, for a secret's `environment`.
  variables environment;
  /// Those of other profiles.
  std::vector<std::string> inactive_services;
  /// Each begins with its place.
  std::vector<std::string> warnings;
  std::map<model_path, std::string> places;
  variable_uses uses = {};
  /// With `uses.stored`, these give the same project without any local file.
  /// They have no variable that the files do not ask for, and no `contents`.
  model_options replay = {};
  /// A Dockerfile without a Compose file.
  bool is_bare = false;

  /// "compose.yaml:12". `path` is followed as far as it exists.
  std::string place_of(model_path path) const {
    while (!path.empty() && !places.contains(path))
      path.pop_back();
    return places.contains(path) ? places.at(path) : "";
  }
};

/// Reads a file in the format of .env.
/// @param secrets No other variable may be made of one of these.
result<variables> read_variables(const std::string& path,
                                 const std::vector<std::string>& secrets);

/// Reads local files only, and changes nothing.
/// @returns errc::invalid_argument, with "FILE:LINE: " before the cause.
result<model> read_model(const model_options& options);

} // namespace agora::compose
