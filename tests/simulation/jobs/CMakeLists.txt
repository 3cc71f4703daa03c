# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_program(job_simulation ACTORS
  SOURCES ../../seeds/seed_processes.cpp ../../seeds/seed_program.cpp
          job_catalog.cpp job_user.cpp main.cpp model_agents.cpp model_host.cpp
          model_master.cpp record_checker.cpp task_checker.cpp
          verdict_checker.cpp backfill_checker.cpp
  DEPENDS agora::actors_frameworks_job_core agora::actors_scheduler
          agora::runtime_node agora::runtime_yaml)
target_compile_options(job_simulation PRIVATE ${AGORA_COLD_CODE})

# `tools/test-long job-simulation` runs more.
add_test(NAME job_simulation COMMAND job_simulation --seeds 1-2)
math(EXPR timeout "1800 * ${AGORA_TEST_PATIENCE}")
set_tests_properties(job_simulation PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)
