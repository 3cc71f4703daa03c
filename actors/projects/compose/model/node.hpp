// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"

#include <set>

namespace agora::compose::reader {

struct place {
  /// Empty for the command line.
  std::string_view file = {};
  size_t line = 0;

  std::string text() const;
};

/// Nearly every step of the reader can fail, and none recovers. So they throw
/// this, and read_model catches it.
struct refusal {
  place at;
  std::string cause;
};

/// A value of a Compose file that knows where it was written.
struct node {
  enum kinds { null, string, boolean, number, list, map } kind = null;
  place at = {};
  /// A scalar's spelling.
  std::string text = {};
  std::vector<node> items = {};
  std::map<std::string, node> members = {};
  /// The keys with !reset or !override: a merge discards their earlier values.
  std::set<std::string> discarded = {};

  /// A null node if there is no such member.
  const node& operator[](const std::string& key) const;

  bool has(const std::string& key) const {
    return members.contains(key);
  }

  /// The member `key`, which is added at this node's place if it is missing.
  node& ensure(const std::string& key, kinds of = map, std::string value = {});

  /// Removes a member and returns it; a null node if there is none.
  node take(const std::string& key);

  /// What a copy takes, roughly.
  size_t bytes() const;

  json_value json() const;
};

/// What all files of a project share while they are read.
class reading {
public:
  /// Of includes, of `extends`, and of variables within defaults.
  static constexpr size_t depth_limit = 64;

  explicit reading(std::string directory) : directory_(std::move(directory)) {
    // nop
  }

  /// Counts towards the one limit on all that can multiply a small input.
  void charge(size_t bytes, place at);

  /// Keeps the first place of each `text`.
  void warn(place at, const std::string& text);

  /// The text of the file `path`, which was named `from` there.
  std::string read(const std::string& path, place from);

  bool has_file(const std::string& path) const;

  /// The name of the Dockerfile in `directory`: the first of the usual ones
  /// that exists, or else "Dockerfile".
  std::string dockerfile_in(const std::string& directory) const;

  bool is_stored_secret(const std::string& name) const {
    return database_urls.contains(name)
           || (stored.contains(name)
               && stored.at(name).starts_with(placeholder_start));
  }

  /// The first line of that file. It is valid as long as this object.
  place start_of(const std::string& path);

  std::vector<std::string> warnings;
  /// The project's variables in the cluster, and the file that they go before.
  variables stored;
  /// Those that the project's databases give, unless they are stored.
  variables database_urls;
  /// While set, a missing ${NAME_URL} is only noted here. The project's
  /// databases are not known before its files have been read once.
  std::optional<bool> misses_url;
  std::string default_env_file;
  bool may_lack_env_file = false;
  /// A Dockerfile alone stands for the project.
  bool is_bare = false;
  /// Replaces the file system.
  std::optional<variables> kept_files;

  /// By path: the text of each file that has been read, except those below.
  variables texts;
  /// By path: the files that only gave variables to the Compose files.
  std::map<std::string, variables> variable_files;
  /// The variables that the files have asked for.
  std::set<std::string> used;
  /// A service has got all stored variables.
  bool has_given_stored = false;
  /// The variables that a service has got from .env, and that are not stored.
  std::set<std::string> given_of_env_file;

private:
  std::string directory_;
  std::set<std::string> names_;
  std::set<std::string> warned_;
  size_t bytes_ = 0;
};

/// What the relative paths and the variables of one file refer to.
struct scope {
  reading& shared;
  std::string directory;
  const variables& environment;

  /// Empty if it is not set.
  std::string variable(std::string_view name) const;

  /// Also replaces a leading ~.
  std::string absolute(const std::string& path) const;
};

/// Appends `step` to the references that are being followed. Refuses a cycle.
void enter(std::vector<std::string>& trail, const std::string& step, place at,
           size_t limit = reading::depth_limit);

/// `path` without `.`, `..` and needless slashes.
std::string clean_path(const std::string& path);

/// The parts before and after the first of any `separators`.
std::pair<std::string, std::string> cut(const std::string& text,
                                        const char* separators);

} // namespace agora::compose::reader
