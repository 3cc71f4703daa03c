// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/node.hpp"
#include "runtime/yaml/yaml_graph.hpp"

namespace agora::compose::reader {

struct parsed_file {
  yaml_graph graph;
  place start;
  std::vector<size_t> line_ends;
};

/// Merges Compose files, with those that they include and extend. A node that
/// names a file has its absolute path.
class file_loader {
public:
  /// Makes `text` the contents of that file.
  void provide(const node& file, std::string text) {
    provided_[file.text] = std::move(text);
  }

  /// The last `name` in `files`, which their other values may refer to.
  std::string name_in(const std::vector<node>& files, const scope& in);

  /// The project is expanded, but not yet completed.
  node load(const std::vector<node>& files, const scope& in);

  /// Those that secrets and configs name, which may be of an include's .env.
  variables content_variables;

private:
  /// The services of the files that `extends` has named, by path.
  using base_files = std::map<std::string, node>;

  const parsed_file& parsed(const node& file, reading& shared);
  std::vector<node> documents(const node& file, const scope& in);
  void include(node entry, node& document, const scope& in);
  void extend(node& services, const std::string& name, base_files& bases,
              const scope& in);
  void bind_to_scope(node& project, const scope& in);

  std::map<std::string, parsed_file> files_;
  std::map<std::string, std::string> provided_;
  /// The includes and `extends` that are being followed.
  std::vector<std::string> trail_;
};

/// The variables of `in` over those of `files`, or else of its directory's
/// .env.
variables with_env_files(std::vector<node> files, const scope& in);

std::string directory_of(const node& file);

} // namespace agora::compose::reader
