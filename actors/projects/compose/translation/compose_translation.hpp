// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"
#include "actors/projects/site/site_object.hpp"

#include <set>

// From a Compose project to a site. docs/reference/compose.md has the rules.

namespace agora::compose {

/// Of the rule that publishes a service on the balancers' HTTP port.
inline constexpr const char* catch_all_acl = "path_beg /";

/// What is known of the cluster. The defaults are those of `agorad init`.
struct translation_options {
  /// A tenant's path, or empty.
  std::string tenant;
  /// Whether the quota makes each request of memory a limit.
  bool has_memory_quota = false;
  /// The port of the services API, at which no balancer can listen.
  uint32_t api_port = 8080;
  /// Where balancers route by host name: 8000 with `agorad local`.
  uint32_t http_port = 80;
  /// Whether the nodes listen on loopback, as those of `agorad local` do.
  bool is_on_loopback = false;
  /// The ids of the volumes that exist. A bind that has become a volume stays
  /// one, even if its directory has files by now.
  std::set<std::string> volumes;
  /// Whether the services get `dockerRules`.
  bool docker_rules = false;
  /// With those rules, by the id of an app: its image's VOLUMEs, where known.
  std::map<std::string, std::set<std::string>> image_volumes = {};
  /// The images have yet to be inspected, and the result is only checked.
  bool awaits_image_volumes = false;
};

/// In the order in which findings are shown.
enum class severity : uint8_t { data, behaviour, harmless };

/// A key that does not mean what it means in Docker.
struct finding {
  /// "compose.yaml:12".
  std::string place;
  /// "services.web.ports".
  std::string key;
  std::string reason;
  std::string alternative;
  /// Whether the project must not be applied as it is.
  bool needs_decision = false;
  severity rank = severity::behaviour;
};

/// Definitions name a secret, and have no trace of its value. The masters know
/// which tasks have an earlier one.
struct secret_value {
  std::string name;
  std::string value;
  /// Where the value is from: one of these is set.
  std::string file;
  std::string variable;
};

struct image_request {
  std::string service;
  /// For the image's repository: "shop/web".
  std::string name;
  /// The service's own `image`, if any. It is used unless one is built.
  std::string image;
  /// The service's `build`, as the model has it.
  json_value build;
};

/// What a single file is called in its volume.
inline constexpr const char* uploaded_file_name = "file";

/// A local file or directory that a volume starts with.
struct bind_upload {
  std::string source;
  bool is_file = false;
  /// Definitions have a copy of it, so its edits change them.
  bool is_configuration = false;
  /// As "./data": the parts that have volumes of their own.
  std::set<std::string> excluded = {};
  /// The ids of the apps and jobs that mount it.
  std::set<std::string> users = {};
  /// As "./app.conf": the parts that other binds mount.
  std::set<std::string> parts = {};
};

struct translation {
  /// "/shop". All objects but external volumes lie in it.
  std::string group;
  /// Volumes, apps, jobs and rules, valid unless a finding needs a decision.
  site_objects objects;
  /// The services that operators run. Each has its framework as its `kind`, and
  /// the fields `keys`, `image` and `volumes`: the ids of those that it would
  /// have as a plain service.
  site_objects operated;
  /// The ids of the volumes that stand for binds.
  std::set<std::string> binds;
  /// By the id of such a volume.
  std::map<std::string, bind_upload> uploads;
  std::vector<secret_value> secrets;
  /// In `objects`, a service without `image` has its request's `name`.
  std::vector<image_request> builds;
  std::vector<finding> findings;
  /// Whether a port is published, which takes a balancer.
  bool needs_balancer = false;

  bool needs_decision() const;
};

/// "/my-shop" for the project my_shop.
std::string group_of(const std::string& project_name);

/// Reads the local files that the project mounts, and changes nothing. The same
/// input gives the same result.
translation translate(model project, const translation_options& options);

/// For a terminal: by severity, decisions last, and equal findings as one.
std::string findings_text(std::vector<finding> findings);

json_value findings_json(const std::vector<finding>& findings);

} // namespace agora::compose
