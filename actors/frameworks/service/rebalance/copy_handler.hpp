// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/drain_handler.hpp"
#include "actors/frameworks/service/placement/launch_queue.hpp"

namespace agora::service {

/// Most writable binds of a Compose file only carry configuration, but only the
/// running program shows that. So each is a volume, and the definition has a
/// `copy` of its files. While its agent finds the volume unwritten, the app is
/// treated as if it had none:
///
/// - A release starts first, after an answer that is newer than the release.
/// - If the volume cannot be had, instances run elsewhere on the copy. That is
///   read-only, so no write can be lost.
/// - So does the earlier version while a release waits or has failed, as in a
///   migration: the volume has that release's files already.
///
/// Without such an answer, the stored strategies of a single writer hold.
class copy_handler {
public:
  copy_handler(service_context& context, const drain_handler& drains,
               launch_queue& launches)
    : context_(context), drains_(drains), launches_(launches) {
    // nop
  }

  /// Updates `service.copies`.
  /// @param unfinished The app as its project's latest release has it, unless
  ///        that has succeeded; else null.
  /// @returns when to review it again.
  std::optional<timestamp> review(service_entry& service,
                                  const Spec* unfinished);

  void take(const v1::Usage& answer);

private:
  /// False if no instance can be asked.
  bool ask(service_entry& service, const Spec& spec, timestamp pause);
  void choose_mounts(service_entry& service, const App& app, bool may_leave);

  service_context& context_;
  const drain_handler& drains_;
  launch_queue& launches_;
};

} // namespace agora::service
