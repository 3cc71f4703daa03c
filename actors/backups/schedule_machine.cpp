// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/backups/schedule_machine.hpp"

#include "storage/backup/backup_schedule.hpp"

namespace agora::backup {

schedule_machine::schedule_machine(schedule_status initial, time_point now)
  : report_(std::move(initial)),
    look_at_(now + retry_pause(report_.interval, 0)) {
  // nop
}

std::optional<schedule_machine::time_point> schedule_machine::look_at() const {
  return report_.interval.count() > 0 ? std::optional{look_at_} : std::nullopt;
}

bool schedule_machine::is_due(time_point now, wall_time wall) {
  if (!look_at() || now < look_at_)
    return false;
  // No wait of a healthy schedule is longer, since the clock may be set.
  look_at_ = now
             + std::min(retry_pause(report_.interval, 0),
                        time_until_due(report_, wall));
  return look_at_ == now;
}

void schedule_machine::measured(const directory_facts& found,
                                std::optional<wall_time> newest) {
  report_.shares_disk = found.shares_disk;
  report_.files = found.files;
  report_.bytes = found.bytes;
  if (newest)
    report_.newest = newest;
}

void schedule_machine::ended(const status& failure, time_point now) {
  report_.problem = failure ? text_of(failure) : "";
  report_.failures += failure ? 1 : 0;
  failures_in_row_ = failure ? failures_in_row_ + 1 : 0;
  look_at_ = now + retry_pause(report_.interval, failures_in_row_);
}

} // namespace agora::backup
