// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/backup_state.hpp"
#include "runtime/base/logfmt.hpp"

namespace agora::backup {

namespace {

struct upload_attempt {
  upload_order order;
  wall_time began;
  std::stop_token stop;
};

void end_upload(backup_self self, const upload_attempt& attempt,
                const result<std::string>& id) {
  run_job(
    self, self->state.repository,
    [scratch = self->state.options.scratch](const std::stop_token&) {
      std::error_code ignored;
      std::filesystem::remove_all(scratch, ignored);
      return status{};
    },
    [=](const status&) {
      self->state.is_uploading = false;
      if (attempt.stop.stop_requested())
        return advance(self);
      const auto& repository = attempt.order.target.name;
      if (id)
        logfmt::info("backup uploaded repository={} id={}", repository, *id);
      else
        logfmt::warn("backup not uploaded repository={} reason={}", repository,
                     text_of(id.error()));
      self->state.uploads.ended(id, attempt.began, self->clock().now());
      advance(self);
    });
}

void send_backup(backup_self self, const upload_attempt& attempt,
                 const upload& what) {
  run_job(
    self, self->state.repository,
    [send = self->state.options.send, what,
     stop = attempt.stop](const std::stop_token&) {
      return send(what, stop);
    },
    std::bind_front(end_upload, self, attempt));
}

void begin_upload(backup_self self, const upload_attempt& attempt) {
  if (attempt.order.target.secret.empty())
    return end_upload(self, attempt,
                      fail(errc::not_found,
                           "the repository was removed; add it again, or "
                           "run `agora backup --local-only`"));
  ask_log_status(self, [=](const result<session::LogStatus>& own) {
    if (auto bad = own ? check_current(*own) : own.error())
      return end_upload(self, attempt, bad);
    auto send
      = [=, index = own->applied_index()](const result<stored_backup>& made) {
          if (made)
            send_backup(self, attempt, {attempt.order, made->path, index});
          else
            end_upload(self, attempt, made.error());
        };
    auto& state = self->state;
    const backup_directory directory{
      {state.options.scratch}, own->cluster_id(), own->uid()};
    copy_state(
      self,
      {&state.repository, directory, attempt.began, {}, attempt.stop, send});
  });
}

} // namespace

void advance_uploads(backup_self self) {
  auto& state = self->state;
  const auto& order = state.uploads.order();
  auto due_at = state.uploads.due_at();
  if (state.is_uploading || !order || !due_at || self->clock().now() < *due_at)
    return;
  state.is_uploading = true;
  state.upload_attempt = {};
  begin_upload(
    self, {*order, state.options.clock(), state.upload_attempt.get_token()});
}

} // namespace agora::backup
