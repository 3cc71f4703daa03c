// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/backup_state.hpp"
#include "storage/backup/backup_draft.hpp"

// NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
namespace agora::backup {

namespace {

using session::BackupPart;

constexpr std::chrono::seconds log_timeout{20};

/// Only jobs touch it: even its end can hang on the disk.
using shared_draft = std::shared_ptr<std::unique_ptr<backup_draft>>;

template <class Answer>
void ask_log(backup_self self, const auto& question,
             const std::function<void(const result<Answer>&)>& then) {
  self->request(self->state.log, log_timeout, question)
    .then(
      [then](Answer& given) {
        then(std::move(given));
      },
      [then](const caf::error& reason) {
        then(code_of(reason) != errc::none
               ? reason
               : fail(errc::timeout, "this master's log does not answer"));
      });
}

void abandon(backup_self self, const state_copy& what,
             const shared_draft& draft, const status& reason) {
  run_job(
    self, *what.lane,
    [draft](const std::stop_token&) {
      draft->reset();
      return status{};
    },
    [then = what.then, reason](const status&) {
      then(reason);
    });
}

void finish(backup_self self, const state_copy& what,
            const shared_draft& draft) {
  run_job(
    self, *what.lane,
    [draft](const std::stop_token&) {
      return std::exchange(*draft, nullptr)->finish();
    },
    what.then);
}

void copy_part(backup_self self, const state_copy& what,
               const shared_draft& draft, const session::ReadBackup& wanted) {
  if (what.stop.stop_requested())
    return abandon(self, what, draft, fail(errc::shutting_down, "cancelled"));
  ask_log<BackupPart>(self, wanted, [=](const result<BackupPart>& part) {
    if (!part)
      return abandon(self, what, draft, part.error());
    auto next = wanted;
    next.set_backup(part->backup());
    next.set_number(wanted.number() + 1);
    run_job(
      self, *what.lane,
      [draft, part = *part](const std::stop_token&) {
        return (*draft)->append(part);
      },
      [=, is_last = part->complete()](const status& failure) {
        if (failure)
          abandon(self, what, draft, failure);
        else if (is_last)
          finish(self, what, draft);
        else
          copy_part(self, what, draft, next);
      });
  });
}

} // namespace

status check_current(const session::LogStatus& log) {
  if (log.number() == 0 || log.cluster_id().empty())
    return fail(errc::conflict, "this master is not a member of a cluster");
  if (log.has_divergence())
    return fail(errc::conflict,
                "this master has diverged; see `agora masters`");
  if (log.leader() == 0)
    return fail(errc::conflict,
                "this master knows no leader, so its state may be stale");
  return {};
}

void ask_log_status(
  backup_self self,
  const std::function<void(const result<session::LogStatus>&)>& then) {
  ask_log<session::LogStatus>(self, session::GetLogStatus{}, then);
}

void copy_state(backup_self self, const state_copy& what) {
  auto draft = std::make_shared<std::unique_ptr<backup_draft>>();
  run_job(
    self, *what.lane,
    [draft, directory = what.directory, began = what.began,
     label = what.label](const std::stop_token&) {
      auto begun = directory.begin(began, label);
      if (!begun)
        return begun.error();
      *draft = std::move(*begun);
      return status{};
    },
    [=](const status& failure) {
      if (failure)
        return what.then(failure);
      session::ReadBackup first;
      first.set_number(1);
      copy_part(self, what, draft, first);
    });
}

} // namespace agora::backup
// NOLINTEND(*.NewDeleteLeaks)
