// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/doctor/snapshot.pb.h"

#include <chrono>
#include <functional>
#include <vector>

namespace agora::doctor {

struct scheduler_answer {
  const session::FrameworkSummary* framework;
  result<json_value> body;
};

/// Whether it is a service framework or a tenant.
bool has_apps(const session::FrameworkSummary& framework);

/// Whether its scheduler has /agora/v1/runtime: it has apps, or is durable.
bool serves_runtime(const session::FrameworkSummary& framework);

/// What the doctor learns from the schedulers. The admin tool, the web UI and
/// notifications all use it, so they cannot disagree. It blocks.
struct scheduler_survey {
  /// Sends a GET. Several threads call it at once.
  /// Fails with errc::not_found for a route that the scheduler lacks.
  std::function<result<json_value>(const session::FrameworkSummary&,
                                   const std::string& path)>
    get;
  std::function<result<session::VolumeList>()> list_volumes;
  std::chrono::seconds stuck_after{600};

  /// Asks every service framework and tenant in `all`, several at once, so that
  /// one that hangs does not hold up the others.
  [[nodiscard]] std::vector<scheduler_answer>
  ask(const session::FrameworkList& all, const std::string& path,
      bool (*is_asked)(const session::FrameworkSummary&) = has_apps) const;

  /// Takes the findings about one framework's apps, jobs and backups.
  using taker
    = std::function<void(const session::FrameworkSummary&, const Diagnosis&)>;

  /// @returns the frameworks whose schedulers have answered.
  session::FrameworkList examine(const session::FrameworkList& all,
                                 const taker& take) const;
};

} // namespace agora::doctor
