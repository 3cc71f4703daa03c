# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(job_schedule_test
  SOURCES crontab_test.cpp reference_test.cpp schedule_test.cpp
  DEPENDS agora::actors_frameworks_job_schedule agora::runtime_calendar)

agora_test_program(next_times SOURCES next_times.cpp
  DEPENDS agora::actors_frameworks_job_schedule)

agora_suite(schedules.second_opinions
  ENVIRONMENT NEXT_TIMES=$<TARGET_FILE:next_times>)
