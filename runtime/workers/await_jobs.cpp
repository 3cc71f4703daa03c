// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/workers/await_jobs.hpp"

#include "runtime/workers/job_lane.hpp"

#include <latch>

namespace agora {

void await_jobs(std::string lane, size_t count,
                const std::function<void(size_t)>& work,
                const std::function<void()>& meanwhile) {
  constexpr size_t threads_limit = 8;
  std::latch open{static_cast<ptrdiff_t>(count)};
  job_lane jobs{std::move(lane),
                {.threads = threads_limit, .waiting = count + 1, .grace = {}}};
  for (size_t i = 0; i < count; ++i) {
    auto job = [&, i] {
      work(i);
      open.count_down();
    };
    if (!jobs.post(job))
      job();
  }
  if (meanwhile)
    meanwhile();
  open.wait();
}

} // namespace agora
