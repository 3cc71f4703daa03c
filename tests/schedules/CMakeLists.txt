# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(job_schedule_test
  SOURCES crontab_test.cpp reference_test.cpp schedule_test.cpp
  DEPENDS agora::actors_frameworks_job_schedule agora::runtime_calendar)

agora_test_program(next_times SOURCES next_times.cpp
  DEPENDS agora::actors_frameworks_job_schedule)

add_test(NAME schedules.second_opinions
         COMMAND /usr/bin/python3 -B -m unittest second_opinions_test
         WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(schedules.second_opinions PROPERTIES
  TIMEOUT 240 LABELS integration
  ENVIRONMENT "NEXT_TIMES=$<TARGET_FILE:next_times>")
