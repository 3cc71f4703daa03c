// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/balancing/route_judge.hpp"

namespace agora::service {

/// Whether all that a definition asks for is true. Clients wait for it, and
/// only print it. It is derived from the present state, and never stored.
struct verdict {
  enum class state : uint8_t { succeeded, pending, failed };

  state is = state::succeeded;
  std::string code = {};
  /// Whole sentences, which begin with the id.
  std::string message = {};
  /// It is pending, and likely to stay so unless something else changes.
  bool is_stuck = false;
  /// The service that it is about, if any, and its health.
  std::string id = {};
  json_value health = {};

  [[nodiscard]] json_value as_json() const;
};

/// The one place that decides verdicts. It serves one request.
class verdict_judge {
public:
  verdict_judge(const service_parts& view, const std::string& epoch)
    : view_(view),
      health_(view),
      routes_{view.context.table, view.balancers, view.publisher, epoch} {
    // nop
  }

  /// @param since When the wait began. An earlier crash may have had a cause
  ///        that is gone, so it does not count.
  verdict of_service(const service_entry& service, timestamp since);

  /// For a project's release, which must not be rolled back for the first page
  /// of an app that has long been as it is.
  verdict of_project_app(const service_entry& service, timestamp since);

  verdict of_running(const deployment& which, timestamp since);
  verdict of_ended(const std::string& id, const DeploymentRecord& record);

  /// Whether its target gets nowhere, so that a correction need not wait.
  bool has_failed(const service_entry& service);

  [[nodiscard]] const route_judge& routes() const {
    return routes_;
  }

private:
  verdict decide(const service_entry& service, const kit::health& health,
                 timestamp since, bool judges_page = true);

  const service_parts& view_;
  health_judge health_;
  route_judge routes_;
};

} // namespace agora::service
