# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Several masters, and what networks, disks and clocks do to them. Each test has
# machines of its own: namespaces, which needs root; without, it is skipped.
agora_test(faults_integration_test INTEGRATION
  SOURCES clock_steps_test.cpp disk_faults_test.cpp disk_sync_test.cpp
          fault_cluster.cpp fault_network.cpp own_namespaces.cpp
          partitions_test.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_json
          agora::runtime_process agora::storage_log agora::storage_store)
target_compile_definitions(faults_integration_test PRIVATE
  AGORA_CLOCK_STEP="$<TARGET_FILE:clock_step>"
  AGORA_DISK_SYNC="$<TARGET_FILE:disk_sync>")
add_dependencies(faults_integration_test agora agora-shim agorad clock_step
                 disk_sync state_history)

# A short round of everything at once; tools/test-long has the long one.
agora_suite(torture
  COMMAND ${PROJECT_SOURCE_DIR}/tools/torture --seconds 15 --seed 7
          --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})

foreach(suite divergence election_timeout node_faults scheduled_backup)
  agora_suite(faults.${suite})
endforeach()
