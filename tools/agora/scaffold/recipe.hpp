// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/scaffold/app_folder.hpp"
#include "tools/agora/scaffold/scaffold.hpp"

namespace agora::scaffold {

/// A file that may name the language's version, and the range that it names.
struct version_source {
  std::string file;
  std::string range;
};

/// The image of an app, while its language's template fills it in.
struct recipe {
  const choices& chosen;
  app_folder folder = {};
  bool has_procfile = false;

  /// The lines of the Dockerfile, without its port and command.
  std::vector<std::string> steps = {};
  /// Patterns for .dockerignore.
  std::vector<std::string> ignored = {};
  std::vector<std::string> assumptions = {};
  /// The shell line that serves the app if there is no Procfile.
  std::string web_command = {};
  /// Not 0 if the final image has a server of its own, and needs no command.
  uint32_t server_port = 0;
  bool has_final_stage = false;
  /// .npmrc has a login, so steps get it as the build's secret `npmrc`.
  bool mounts_npmrc = false;

  /// The chosen base, or `name` with the version of the first source that has
  /// one, or else with the first of `series`.
  result<std::string> base_image(const std::string& name,
                                 const std::string& series,
                                 const std::vector<version_source>& sources);

  /// Begins the second stage.
  void begin_final_stage(const std::string& default_image);

  /// A file that has only a version, such as .python-version.
  version_source version_file(const std::string& file);

  /// A line of .tool-versions.
  version_source tool_version(const std::string& tool);

  /// The only lock file among `patterns`; empty for none. A stale one would
  /// install other versions than the developers run, so two are an error.
  static result<std::string> only_lock_file(std::string_view patterns);

  /// Makes later steps, and the app, run in /app as the user `app`.
  void drop_root(const std::string& image);

  /// Copies the app, and runs `command`. That runs between the copies of
  /// `manifests` and of the rest, so that an edit of the code does not repeat
  /// it.
  /// @param manifests Patterns. Empty if the command needs other files too.
  void install(std::string_view manifests, const std::string& command);
};

status add_python(recipe& image);
status add_node(recipe& image);
status add_ruby(recipe& image);
status add_go(recipe& image);
status add_static_files(recipe& image);

/// Completes a stage of nginx, which serves what `source` names for a COPY.
/// @param fallback What a request for a missing file gets, as in `try_files`.
void serve_files(recipe& image, const std::string& source,
                 const std::string& fallback);

inline constexpr const char* nginx_image = "nginx:stable-alpine";
inline constexpr uint32_t default_port = 8080;

/// The first pages of static files, in the order in which they are looked for.
inline constexpr const char* site_pages
  = "index.html public/index.html dist/index.html build/index.html "
    "_site/index.html";

} // namespace agora::scaffold
