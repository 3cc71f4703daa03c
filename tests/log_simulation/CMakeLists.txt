# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Members of a replicated log on virtual time: see README.md.
agora_program(log_simulation
  SOURCES log_checker.cpp log_clients.cpp log_faults.cpp log_profile.cpp
          log_run.cpp main.cpp simulated_log_disk.cpp simulated_log_member.cpp
          simulated_registers.cpp ../seeds/seed_processes.cpp
          ../seeds/seed_program.cpp
  DEPENDS agora::runtime_node agora::storage_consensus)
target_compile_options(log_simulation PRIVATE ${AGORA_COLD_CODE})

# As tests/simulation: sanitizers need fewer.
set(seeds 1-500)
if(AGORA_TEST_PATIENCE GREATER 1)
  set(seeds 1-50)
endif()
add_test(NAME log_simulation COMMAND log_simulation --seeds ${seeds})
math(EXPR timeout "1800 * ${AGORA_TEST_PATIENCE}")
set_tests_properties(log_simulation PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)
agora_use_pch(log_simulation)
