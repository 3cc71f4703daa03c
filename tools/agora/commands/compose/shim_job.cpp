// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/shim_job.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/contract/built_images.hpp"
#include "tools/agora/commands/compose/request_client.hpp"

#include <cstdio>
#include <thread>

namespace agora::compose {

shim_job::shim_job(project_sender& project, const site_object& service,
                   const std::string& verb, const json_value& more,
                   bool is_root)
  : project_(project),
    api_(project.cluster.scheduler_of(project.jobs.tenant())),
    image_(service.fields["image"].text()) {
  const std::lock_guard guard{request_client::signal_lock()};
  refusal_ = project.check_open();
  if (!refusal_)
    job_.emplace(api_, project.jobs, service, verb, more, is_root);
}

shim_job::~shim_job() {
  if (job_)
    static_cast<void>(remove_temporary_job(api_, job_->id()));
}

result<json_value>
shim_job::await(bool until_end,
                std::optional<std::chrono::milliseconds> timeout) {
  if (!job_)
    return refusal_;
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds silent_time{2};
  const job_timeouts timeouts{timeout.value_or(project_.cluster.tool.timeout),
                              timeout.value_or(project_.settings.wait_timeout)};
  auto has_told = false;
  for (auto began = clock::now();;) {
    auto waited = clock::now() - began;
    if (auto run = job_->look(until_end, waited, timeouts))
      return std::move(*run);
    if (waited > silent_time && !timeout && job_->is_placed()
        && !std::exchange(has_told, true))
      std::fprintf(stderr, "pulling %s\n",
                   image_ == builder_image ? "images for the builder"
                                           : printable(image_).c_str());
    std::this_thread::sleep_for(pause_after(waited));
  }
}

} // namespace agora::compose
