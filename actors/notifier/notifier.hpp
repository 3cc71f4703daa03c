// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/notifier/notifier_machine.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <stop_token>

namespace agora::notify {

/// The notifier's blocking calls. Each runs on a thread of its own, so that a
/// dead scheduler or receiver delays no other.
struct outside_calls {
  std::function<reading(const session::FrameworkSummary&,
                        const std::stop_token&)>
    read_scheduler;
  std::function<reading(const std::stop_token&)> read_doctor;
  std::function<status(const delivery&, const std::stop_token&)> send;
};

struct notifier_options {
  master_actor master;
  bool is_secure = false;
  outside_calls calls;
  wall_clock clock = system_wall_clock();
};

/// NOTIFIER: while its master leads, it polls, compares, delivers and records.
owned_actor spawn_notifier(caf::actor_system& system, notifier_options options);

} // namespace agora::notify
