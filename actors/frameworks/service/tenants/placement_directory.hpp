// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/catalog.pb.h"
#include "agora/v1/nesting.pb.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

namespace agora::service {

/// Whether `framework` has a catalog of its own, at any depth below the root.
bool is_tenant_of(const std::string& root_id,
                  const v1::FrameworkStatus& framework,
                  const std::map<std::string, v1::FrameworkStatus>& by_id);

/// Turns the placements that the master reports into the facts of a root.
class placement_directory {
public:
  /// @param is_root It is the framework that keeps this directory.
  void take_framework(const v1::FrameworkStatus& reported, bool is_root);
  void take_placements(const v1::Placements& reported);

  /// All tasks and agents.
  catalog::Facts facts() const;

  /// Those that have changed since the last call.
  catalog::Facts take_changes() {
    return std::exchange(changes_, {});
  }

  /// Where a managed scheduler's API is: on its task's agent, whatever host it
  /// announces. Empty if the announced port is not that task's.
  std::string url_of(const v1::FrameworkStatus& framework) const;

  /// All but its service ports, which only its parent knows.
  catalog::Tenants::Tenant
  describe_tenant(const v1::FrameworkStatus& framework) const;

private:
  struct framework_tasks {
    /// Set if it has a catalog of its own; see catalog::Facts::Task::instance.
    std::optional<std::string> role;
    std::map<std::string, v1::Placements::Task> tasks;
  };

  std::map<std::string, framework_tasks> frameworks_;
  std::map<std::string, catalog::Facts::Agent> agents_;
  catalog::Facts changes_;
  bool has_placements_ = false;
};

} // namespace agora::service
