// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/deployed_project.hpp"

#include <tuple>

namespace agora::compose {

/// Has agents pull images, and report their digests and VOLUMEs. A step first
/// asks for all that it needs, so that the pulls overlap. If the inspector is
/// then busy, that step is repeated once it is not.
class image_inspector {
public:
  struct inspection {
    temporary_job job;
    instant began;
    /// Unset while it runs.
    std::optional<result<json_value>> run = {};
  };

  explicit image_inspector(deployed_project& project) : project_(project) {
    // nop
  }

  /// Starts it unless this request has done so.
  /// @param pulls The agent must ask the registry.
  const inspection& inspect(const site_object& service, bool pulls);

  [[nodiscard]] bool is_busy() const;

  /// Looks at those that run. @returns the pause until the next look.
  step_pause look();

private:
  deployed_project& project_;
  /// By image, `pulls`, and whether only the role of volumes may run it.
  std::map<std::tuple<std::string, bool, bool>, inspection> inspections_;
};

} // namespace agora::compose
