# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(notify_planner_test
  SOURCES doctor_reading_test.cpp planner_test.cpp
  DEPENDS agora::actors_doctor_reading)
foreach(suite delivery tenant stored)
  agora_suite(notify.${suite} IMPORTS security)
endforeach()
