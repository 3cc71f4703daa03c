# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The template's accounts, and actors that notice a broken promise.
set(template ${PROJECT_SOURCE_DIR}/tools/agora/template/actors)
add_library(agora_probe_proto STATIC ${template}/actors.proto probes.proto)
protobuf_generate(TARGET agora_probe_proto LANGUAGE cpp APPEND_PATH)
set_target_properties(agora_probe_proto PROPERTIES UNITY_BUILD OFF)
target_link_libraries(agora_probe_proto PUBLIC protobuf::libprotobuf)
target_include_directories(agora_probe_proto SYSTEM PUBLIC
  ${CMAKE_CURRENT_BINARY_DIR})
target_compile_options(agora_probe_proto PRIVATE ${AGORA_COLD_CODE})

agora_library(tests/probes SOURCES probes.cpp
  DEPENDS agora_probe_proto agora::actors_durable_shard)
agora_program(probe-actors SOURCES probe_program.cpp
  DEPENDS agora::tests_probes agora::actors agora::allocator)
agora_program(probe-client SOURCES probe_client.cpp
  DEPENDS agora::tests_probes agora::actors agora::allocator)
agora_program(actor_simulation
  SOURCES simulation_main.cpp ../seeds/seed_processes.cpp ../seeds/seed_program.cpp
  DEPENDS agora::tests_probes agora::actors_testing_actors)
foreach(target probe-actors probe-client actor_simulation)
  agora_use_pch(${target})
endforeach()
foreach(cold agora_tests_probes probe-actors probe-client actor_simulation)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()

# Seed 433 restores an overdue timer under a slower clock.
add_test(NAME actor_simulation COMMAND actor_simulation --seeds 421-440)
math(EXPR timeout "900 * ${AGORA_TEST_PATIENCE}")
set_tests_properties(actor_simulation PROPERTIES
  TIMEOUT ${timeout} LABELS simulation)

agora_test(durable_actors_test
  SOURCES operator_test.cpp shard_test.cpp
  DEPENDS agora::testing agora::tests_probes agora::tools_agora_actors_operator)

# `tools/setup python` makes this environment.
foreach(suite members deploy)
  agora_suite(durable_actors.${suite} IMPORTS ../tools/python COST 60
    COMMAND ${PROJECT_SOURCE_DIR}/build/python/bin/python -B
            -m unittest ${suite}_test)
endforeach()
