// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <string>
#include <vector>

namespace agora {

/// One document of a site. docs/running/site-files.md has the format.
struct site_object {
  /// app, pod, group, rule, framework, tenant, job, volume, role or policy.
  std::string kind;
  /// A role's name for a role or a policy. Otherwise it is absolute within its
  /// scheduler: "/shop/web", or "/ranking" for the tenant search/ranking.
  std::string id;
  /// The other keys. An `id` among them is ignored.
  json_value fields = json_object{};
  /// The path of the tenant whose scheduler holds it; empty for the root.
  std::string tenant = {};
  /// Where it was read, for messages.
  std::string file = {};
  /// It comes from a project's files, so its scheduler keeps the scale, the
  /// suspension and the backups that `fields` do not name.
  bool keeps_unnamed = false;

  /// Whether the masters hold it, and not a scheduler.
  bool is_of_masters() const {
    return kind == "role" || kind == "policy";
  }

  /// Whether it is a managed framework or a tenant.
  bool is_child() const {
    return kind == "framework" || kind == "tenant";
  }

  /// Whether a service scheduler holds it. Jobs have a scheduler and ids of
  /// their own.
  bool is_of_scheduler() const {
    return kind == "app" || kind == "pod" || kind == "group" || kind == "rule"
           || is_child();
  }

  /// Of a child: "search/ranking".
  std::string path() const {
    return tenant.empty() ? id.substr(1) : tenant + id;
  }

  /// Unique in a site: "app /web of tenant search".
  std::string name() const {
    return kind == "tenant"
             ? "tenant " + path()
             : kind + " " + id + (tenant.empty() ? "" : " of tenant " + tenant);
  }

  /// `text` after its file and its name.
  std::string message(const std::string& text) const {
    return (file.empty() ? "" : file + ": ") + name() + ": " + text;
  }
};

using site_objects = std::vector<site_object>;

} // namespace agora
