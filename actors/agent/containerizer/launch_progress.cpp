// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/launch_progress.hpp"

#include "actors/agent/containerizer/csi_volumes.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/contract/built_images.hpp"
#include "runtime/contract/pull_progress.hpp"

namespace agora {

namespace {

constexpr std::chrono::seconds wait_report_interval{1};

std::string listed_uris(const v1::CommandInfo& command) {
  constexpr int listed_limit = 4;
  constexpr size_t uri_bytes = 200;
  std::string text;
  for (int i = 0; i < std::min(command.uris_size(), listed_limit); ++i)
    text += (i > 0 ? ", " : "")
            + redacted_url(command.uris(i).value()).substr(0, uri_bytes);
  if (auto more = command.uris_size() - listed_limit; more > 0)
    text += " and " + std::to_string(more) + " more";
  return valid_utf8(text);
}

/// Empty in the phases that are slow only on a busy agent, to whose work
/// reports would add.
std::string wait_text(containerizer_ptr self, const held_container& which) {
  const auto& what = which.what;
  switch (which.machine.phase()) {
    case container_phase::locking:
      return "waiting for a volume that another task still uses";
    case container_phase::pulling:
      return "pulling " + pulled_name(what);
    case container_phase::mounting:
      return csi_wait_text(self, what.container);
    case container_phase::preparing:
    case container_phase::fetching:
      return what.command.uris().empty()
               ? ""
               : "fetching " + listed_uris(what.command);
    case container_phase::configuring:
      return which.awaits_files ? "waiting for the contents of its files" : "";
    case container_phase::isolating:
      return what.config->options.network == network_mode::host
               ? ""
               : "setting up its network";
    case container_phase::launching:
      return runs_init(which) ? "running its init steps" : "";
    default:
      return {};
  }
}

void report_next_wait(containerizer_ptr self, const container_id& id,
                      const std::string& last);

/// @param progress Of its pull, if that still runs.
void report_wait(containerizer_ptr self, const container_id& id,
                 const std::string& last, const std::string& progress = {}) {
  const auto* which = find_container(self, id);
  if (which == nullptr || which->machine.phase() >= container_phase::running)
    return;
  auto text = wait_text(self, *which);
  if (which->machine.phase() == container_phase::pulling && !progress.empty())
    text += ", " + progress;
  if (auto owner = caf::actor_cast<container_owner_actor>(which->owner);
      owner && text != last)
    self->send(owner, container_events{{}, {container_wait{id, text}}});
  report_next_wait(self, id, text);
}

void report_next_wait(containerizer_ptr self, const container_id& id,
                      const std::string& last) {
  auto report = [self, id, last] {
    const auto* which = find_container(self, id);
    if (which != nullptr && which->machine.phase() == container_phase::pulling)
      read_pull_progress(self, id, [self, id, last](const auto& progress) {
        report_wait(self, id, last, progress);
      });
    else
      report_wait(self, id, last);
  };
  self->delayed_send(self, wait_report_interval,
                     actor_continuation{std::move(report)});
}

} // namespace

std::string pulled_name(const container_start& what) {
  const auto& image = what.config->options.image;
  return image == builder_image ? "images for the builder" : "image " + image;
}

void read_pull_progress(containerizer_ptr self, const container_id& id,
                        const std::function<void(const std::string&)>& then) {
  constexpr size_t progress_bytes = 100;
  const auto& options = self->state.options;
  // NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
  self
    ->request(self->state.keepers.maker, options.file_timeout,
              sandbox_read{container_directory(options.work_dir, id.text()),
                           pull_progress_file, 0, progress_bytes})
    .then(
      [then](const session::FileChunk& progress) {
        then(valid_utf8(progress.data()));
      },
      [then](const caf::error&) {
        then({});
      });
  // NOLINTEND(*.NewDeleteLeaks)
}

void report_waits(containerizer_ptr self, const held_container& which) {
  if (which.what.config && which.what.config->reports_waits)
    report_next_wait(self, which.what.container, {});
}

} // namespace agora
