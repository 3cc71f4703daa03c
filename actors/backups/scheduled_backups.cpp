// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/backup_state.hpp"
#include "runtime/base/logfmt.hpp"

#include <sys/stat.h>

// NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
namespace agora::backup {

namespace {

using session::LogStatus;

/// What a job has found in the directory.
struct directory_survey {
  directory_facts facts;
  std::optional<wall_time> newest;
  status failure;
};

bool share_disk(const std::filesystem::path& first,
                const std::filesystem::path& second) {
  struct stat left {};
  struct stat right {};
  return ::stat(first.c_str(), &left) == 0
         && ::stat(second.c_str(), &right) == 0 && left.st_dev == right.st_dev;
}

backup_directory directory_of(backup_self self, const LogStatus& own) {
  return {self->state.options.schedule.directory, own.cluster_id(), own.uid()};
}

/// Runs `first` in the directory, and then measures it.
void survey_directory(backup_self self, const backup_directory& directory,
                      const std::function<directory_survey()>& first,
                      const std::function<void(const status&)>& then) {
  const auto& options = self->state.options;
  run_job(
    self, self->state.disk,
    [=, path = options.schedule.directory.path,
     data = options.data](const std::stop_token&) -> result<directory_survey> {
      auto found = first();
      found.facts.shares_disk = share_disk(path, data);
      if (auto all = directory.list())
        for (const auto& file : *all) {
          ++found.facts.files;
          found.facts.bytes += file.bytes;
        }
      return found;
    },
    [self, then](const result<directory_survey>& found) {
      if (found)
        self->state.schedule.measured(found->facts, found->newest);
      then(found ? found->failure : found.error());
    });
}

void end_writing(backup_self self) {
  self->state.is_writing = false;
  advance(self);
}

void write_backup(backup_self self, const backup_directory& directory,
                  wall_time began, const std::string& label,
                  const std::function<void(const status&)>& then) {
  copy_state(self, {&self->state.disk,
                    directory,
                    began,
                    label,
                    {},
                    [then](const result<stored_backup>& made) {
                      if (made)
                        logfmt::info("backup written path={} bytes={}",
                                     made->path.string(), made->bytes);
                      then(made ? status{} : made.error());
                    }});
}

void back_up(backup_self self) {
  auto end = [self](const status& failure) {
    self->state.schedule.ended(failure, self->clock().now());
    if (failure)
      logfmt::warn("backup failed; trying again reason={}", text_of(failure));
    end_writing(self);
  };
  ask_log_status(self, [self, end](const result<LogStatus>& own) {
    if (auto bad = own ? check_current(*own) : own.error())
      return end(bad);
    auto directory = directory_of(self, *own);
    auto began = self->state.options.clock();
    write_backup(self, directory, began, {}, [=](const status& failure) {
      survey_directory(
        self, directory,
        [=] {
          return failure ? directory_survey{{}, {}, failure}
                         : directory_survey{{}, began, directory.rotate()};
        },
        end);
    });
  });
}

void back_up_before(backup_self self, uint32_t version) {
  auto end = [self](const status& failure) {
    self->state.options.board->gate().finish(failure, self->clock().now());
    if (failure) {
      self->state.schedule.raise_failed();
      logfmt::warn("backup failed; the cluster version is not raised yet "
                   "reason={}",
                   text_of(failure));
    }
    end_writing(self);
  };
  ask_log_status(self, [=](const result<LogStatus>& own) {
    if (!own)
      return end(own.error());
    // Another leader may have raised the version since the order.
    if (own->leader() != own->number())
      return end(fail(errc::not_leader, "this master no longer leads"));
    write_backup(self, directory_of(self, *own), self->state.options.clock(),
                 "-before-version-" + std::to_string(version), end);
  });
}

} // namespace

void recover_schedule(backup_self self) {
  self->state.is_writing = true;
  ask_log_status(self, [self](const result<LogStatus>& own) {
    if (!own)
      return end_writing(self);
    auto directory = directory_of(self, *own);
    survey_directory(
      self, directory,
      [directory] {
        directory_survey found;
        if (auto intact = directory.newest_intact())
          found.newest = intact->made;
        return found;
      },
      [self](const status&) {
        end_writing(self);
      });
  });
}

void advance_schedule(backup_self self) {
  auto& state = self->state;
  if (state.is_writing)
    return;
  auto version = state.options.board->gate().order();
  state.is_writing
    = version != 0
      || state.schedule.is_due(self->clock().now(), state.options.clock());
  if (version != 0)
    back_up_before(self, version);
  else if (state.is_writing)
    back_up(self);
}

} // namespace agora::backup
// NOLINTEND(*.NewDeleteLeaks)
