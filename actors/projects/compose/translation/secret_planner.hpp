// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

// Which secrets a project's definitions name, and which values `up` sends.
// Each value is a version of its own, RELEASE.FOLDER.RANDOM, so that the
// release before it keeps its value, and so that a folder recognizes what it
// has sent.

namespace agora::compose {

/// What the cluster has of a project's secrets.
struct secret_facts {
  struct stored_value {
    /// With its version, if it has one.
    std::string reference;
    /// To the value of the project's files.
    bool is_equal = false;
  };

  /// Of the secrets that the files have values for, and of the project's others
  /// that no release names. Oldest first.
  std::vector<stored_value> stored = {};
  /// What the project's definitions and releases name, the newest first.
  std::vector<std::string> references = {};
  /// The names of the secrets that exist.
  std::set<std::string> existing = {};
  uint32_t latest_release = 0;
};

/// Who sends new values.
struct secret_sender {
  /// These two are letters and digits.
  std::string folder = {};
  std::string random = {};
  /// The secrets that it may replace whoever has set them, with or without the
  /// project's name.
  std::vector<std::string> overrides = {};
};

struct secret_plan {
  struct change {
    std::string reference;
    std::string value;
    bool is_new = false;
  };

  /// By a secret's name: what definitions name in its place.
  variables references;
  std::vector<change> changes;
  /// The versions of the changed secrets that no release names any more.
  std::vector<std::string> removals;
  std::vector<std::string> errors;
};

secret_plan plan_secrets(const std::vector<secret_value>& wanted,
                         const secret_facts& facts,
                         const secret_sender& sender);

/// The sources of a definition's secrets, by their keys in it.
variables secret_sources_of(const json_value& fields);

/// Gives a definition the planned versions. A name such as db/password becomes
/// the project's own secret if there is one, so that a file suits any project.
/// @param group As in "/shop".
void name_secrets(json_value& fields, const std::string& group,
                  const secret_facts& facts, const secret_plan& plan);

} // namespace agora::compose
