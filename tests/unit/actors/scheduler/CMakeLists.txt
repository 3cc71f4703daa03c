# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_scheduler_test
  SOURCES driver_machine_test.cpp framework_program_test.cpp
          keyed_driver_test.cpp managed_driver_test.cpp offer_memory_test.cpp
          offline_answers_test.cpp refused_updates_test.cpp
          repeated_kills_test.cpp state_client_test.cpp state_watch_test.cpp
          state_watches_test.cpp task_watch_test.cpp driver_demands_test.cpp
  DEPENDS agora::actors_scheduler)
