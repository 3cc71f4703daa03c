# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# These are a hundred programs, and mold links them much faster than ld.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold AGORA_HAS_MOLD)
if(AGORA_HAS_MOLD AND NOT AGORA_FUZZ)
  # Otherwise mold 1.10 can begin the protected data in an unmapped page, and the
  # program does not start.
  add_link_options(-fuse-ld=mold LINKER:-z,separate-loadable-segments)
endif()

agora_precompiled_header(agora_test_pch test_pch.hpp
  agora::proto CAF::core spdlog::spdlog GTest::gmock)
target_compile_options(agora_test_pch PRIVATE -O0)

include(AgoraSuites)

# Each folder below is one target.
add_subdirectory(actor)
add_subdirectory(admin_tool)
add_subdirectory(agora-load)
add_subdirectory(benchmark)
add_subdirectory(compatibility)
add_subdirectory(containers)
add_subdirectory(docs)
add_subdirectory(doctor)
add_subdirectory(durable_actors)
add_subdirectory(notify)
add_subdirectory(fuzz)
add_subdirectory(history)
add_subdirectory(install)
add_subdirectory(integration)
add_subdirectory(habits)
add_subdirectory(jobs)
add_subdirectory(python)
add_subdirectory(logs)
add_subdirectory(layers)
add_subdirectory(log_shipping)
add_subdirectory(machines)
add_subdirectory(api)
add_subdirectory(mesos_api)
add_subdirectory(mesos_clients)
add_subdirectory(network)
add_subdirectory(packages)
add_subdirectory(preemption)
add_subdirectory(property)
add_subdirectory(log_simulation)
add_subdirectory(schedules)
add_subdirectory(schemas)
add_subdirectory(security)
add_subdirectory(seeds)
add_subdirectory(services)
add_subdirectory(setup)
add_subdirectory(simulation)
add_subdirectory(state_history)
add_subdirectory(unit)
add_subdirectory(volumes)
add_subdirectory(web_ui)

agora_suite(support.harness LABEL unit)
add_test(NAME support.skipped_tests_are_counted
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/support/count_tests_test)
set_tests_properties(support.skipped_tests_are_counted PROPERTIES
  TIMEOUT 600 LABELS unit)
