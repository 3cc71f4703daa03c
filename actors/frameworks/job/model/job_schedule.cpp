// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_schedule.hpp"

namespace agora::jobs {

result<schedule> schedule_of(const Schedule& defined, timestamp since) {
  auto zone = time_zone::find(defined.timezone());
  if (!zone)
    return zone.error();
  if (defined.has_repeat())
    return schedule::parse_repeat(defined.repeat(), *zone, since);
  auto dialect = defined.dialect() == Schedule::METRONOME
                   ? cron_dialect::metronome
                   : cron_dialect::vixie;
  return schedule::parse_cron(defined.cron(), dialect, *zone);
}

} // namespace agora::jobs
