// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/workers/job_lane.hpp"

#include <caf/fwd.hpp>

#include <type_traits>
#include <utility>

namespace agora {

/// What run_job() does, without its types. `then` learns why `work` did not run
/// to its end.
void run_untyped_job(caf::scheduled_actor* self, job_lane& lane,
                     std::function<void(const std::stop_token&)> work,
                     std::function<void(const status&)> then, job_tags tags);

/// Runs `work(stop_token)` in `lane`, and then `then(its result)` in the actor,
/// as the handler of a message. The actor's interface needs no entry for it.
///
/// `work` returns a result<T> or a status. It runs on another thread, so it
/// captures values, and never `self` or the actor's state. `then` runs once, in
/// a later turn, unless the actor has ended; a job does not keep it alive.
/// It gets errc::limit_reached if the lane is full, errc::shutting_down if the
/// job was cancelled before it began, and errc::io_failed if `work` throws.
template <class Work, class Then>
void run_job(caf::scheduled_actor* self, job_lane& lane, Work work, Then then,
             job_tags tags = {}) {
  using outcome_type = std::invoke_result_t<Work&, const std::stop_token&>;
  auto outcome = std::make_shared<std::optional<outcome_type>>();
  run_untyped_job(
    self, lane,
    [outcome, work = std::move(work)](const std::stop_token& stop) mutable {
      outcome->emplace(work(stop));
    },
    [outcome, then = std::move(then)](const status& failure) mutable {
      then(failure ? outcome_type{failure} : std::move(**outcome));
    },
    std::move(tags));
}

} // namespace agora
