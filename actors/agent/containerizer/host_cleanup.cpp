// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/host_cleanup.hpp"

#include "actors/agent/containerizer/container_phases.hpp"
#include "runtime/base/logfmt.hpp"

#include <algorithm>

namespace agora {

namespace {

/// The pause doubles from 1 s to 256 s, so these take about three days. The
/// files say what is left, for the next start of the agent to try again.
constexpr int clean_up_retries = 1000;
constexpr int clean_up_doublings = 8;

} // namespace

void note_image_data(container_host& host, const container_start& what) {
  if (auto err = host.note_image_data(what))
    logfmt::warn("data of an image not protected container={} reason={}",
                 what.container.text(), describe(err));
}

void clean_up_ended(containerizer_ptr self, const held_container& which,
                    const lane_slot& lane) {
  const auto& id = which.what.container;
  on_host(
    self, lane,
    [id, what = which.what,
     is_full = which.machine.has_exceeded_disk()](container_host& host) {
      note_image_data(host, what);
      // With these files, each successor would exceed the limit too.
      if (is_full)
        host.discard_files(id);
      return host.clean_up(id);
    },
    [self, id, networks = lane.name](const status& err) {
      finish_clean_up(self, id, err, networks);
      phase_done(self, id);
    });
}

void expire_kept_files(containerizer_ptr self) {
  if (self->state.options.host)
    on_host(
      self, self->state.slow_jobs,
      [](container_host& host) {
        return host.expire_kept_files();
      },
      [](const status& err) {
        if (err)
          logfmt::warn("kept files not removed reason={}", describe(err));
      });
}

void clean_up_stray(containerizer_ptr self, const container_id& id,
                    const std::string& networks, int failures) {
  on_host(
    self, lane_slot{self->state.lanes, "strays" + networks, id.text()},
    [id](container_host& host) {
      return host.clean_up(id);
    },
    [self, id, networks, failures](const status& err) {
      finish_clean_up(self, id, err, networks, failures);
    });
}

void finish_clean_up(containerizer_ptr self, const container_id& id,
                     const status& cleaned, const std::string& networks,
                     int failures) {
  auto complain = [id](const status& err) {
    if (err)
      logfmt::warn("container not cleaned up container={} reason={}", id.text(),
                   describe(err));
  };
  complain(cleaned);
  if (!cleaned)
    on_host(
      self, self->state.slow_jobs,
      [id](container_host& host) {
        return host.remove_files(id);
      },
      complain);
  else if (failures < clean_up_retries)
    self->delayed_send(
      self, std::chrono::seconds{1 << std::min(failures, clean_up_doublings)},
      actor_continuation{[self, id, networks, failures] {
        clean_up_stray(self, id, networks, failures + 1);
      }});
}

} // namespace agora
