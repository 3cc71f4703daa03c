# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/frameworks/job_schedule
  SOURCES cron_fields.cpp cron_recurrence.cpp iso8601.cpp repeat_recurrence.cpp
          schedule.cpp crontab.cpp
  DEPENDS agora::runtime_time_zone)
