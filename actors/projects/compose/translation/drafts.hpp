// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/service_names.hpp"
#include "actors/projects/compose/translation/compose_translation.hpp"

namespace agora::compose::translator {

/// The mounts of one local path.
struct bind_use {
  /// One of them; one with `x-agora` if there is any.
  json_value item;
  bool is_writable = false;
  std::set<std::string> services = {};
};

/// What services say of each other. Without it, each would search all others.
struct project_index {
  explicit project_index(const json_value& project);

  std::map<std::string, const json_value*> services;
  /// By service: the conditions under which others depend on it, and the names
  /// that their links give it.
  std::map<std::string, std::set<std::string>> conditions;
  std::map<std::string, std::set<std::string>> link_names;
  /// By network.
  std::map<std::string, std::vector<std::string>> members;
  /// By source, without those that have `x-agora.hostPath`.
  std::map<std::string, bind_use> binds;
};

/// Where the cluster has the files of a bind, under Docker's rules.
struct bind_plan {
  std::string volume;
  /// The local path that the volume stands for: the bind's, or one above it.
  std::string root;
  std::string sub_path;
  bool is_configuration = false;
};

/// The entries of a map whose paths are within `directory`.
template <class Map>
Map paths_below(const Map& all, const std::string& directory) {
  return {all.lower_bound(directory + "/"),
          all.lower_bound(directory + static_cast<char>('/' + 1))};
}

/// A translation in progress.
struct project_draft {
  const model& source;
  const translation_options& options;
  translation out = {};
  /// Who has each id and published port, so that no two share one by accident.
  std::map<std::string, std::string> owners = {};
  project_index index{source.project};
  /// By source. The other binds are shipped in definitions, or refused.
  std::map<std::string, bind_plan> binds = {};

  const json_value& operator[](std::string_view key) const {
    return source.project[key];
  }

  void report(const model_path& path, std::string reason,
              std::string alternative, bool needs_decision,
              severity rank = severity::behaviour);

  /// Whether `what` is new. If another owner has it, that needs a decision.
  bool claim(const std::string& what, const std::string& owner,
             const model_path& path);

  /// Null if it is not active.
  const json_value& service(const std::string& name) const;
  std::string id_of_service(const std::string& name) const;
  bool is_job(const std::string& name) const;
};

/// One service on its way to an app or a job. Paths have dots between keys.
struct service_draft {
  project_draft& project;
  const std::string& name;
  const json_value& source;
  std::string id = project.id_of_service(name);
  bool is_job = project.is_job(name);
  json_value fields = json_object{};

  /// Reads the service.
  const json_value& operator[](std::string_view path) const;
  model_path path_of(std::string_view path) const;
  double replicas() const;
  /// Whether it is of a kind that can write to a shared volume.
  bool may_have_volumes() const;

  /// Merges `value` into the definition.
  void put(std::string_view path, json_value value);
  void append(std::string_view path, const json_value& item);
  /// Adds a Docker parameter for the key at `path`.
  void pass(std::string_view path, const char* key, const std::string& value);
  /// Makes an instance end before its successor starts.
  void stop_first(double kept_share = 0);

  void differs(std::string_view path, std::string reason, std::string remedy,
               severity rank = severity::behaviour);
  void refuse(std::string_view path, std::string reason, std::string remedy);
};

/// The source of a mount, without a last slash.
std::string source_of(const json_value& mount);

/// A scalar as a flag of Docker has it.
std::string scalar_text(const json_value& value);

/// Maps merge, lists grow, and null removes a key.
void merge_into(json_value& base, const json_value& patch);

void add_process(service_draft& service);
void add_scheduling(service_draft& service);
void add_network(service_draft& service);
void add_mounts(service_draft& service);
/// After all other mounts, those of `x-agora` too.
void add_image_volumes(service_draft& service);

/// The id of the volume for a directory.
std::string volume_of_bind(const project_draft& project,
                           const std::string& source);

/// A volume with the `driver_opts` of a bind is one, but gets the image's
/// files.
void turn_volumes_into_binds(model& source);

/// Fills in `project.binds` and the uploads.
void plan_binds(project_draft& project);

/// Removes the services that an operator runs, and adds them to `site`.
void take_operated_services(model& source, const translation_options& options,
                            translation& site);

/// Reports each database whose URL none of the finished `objects` has.
void report_unused_databases(translation& site);

/// Reports the keys that none of these functions honours.
void report_other_keys(project_draft& project);

/// Whether a key such as .services.*.ports.mode is honoured or has a reason.
bool has_verdict(std::string key);

} // namespace agora::compose::translator
