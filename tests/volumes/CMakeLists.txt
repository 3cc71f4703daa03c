# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Those in long/ are `tools/test-long volumes`.
file(GLOB suites CONFIGURE_DEPENDS *_test.py)
foreach(suite ${suites})
  cmake_path(GET suite STEM name)
  string(REGEX REPLACE "_test$" "" name ${name})
  agora_suite(volumes.${name} TIMEOUT 1800 COMMAND ./run ${name}_test)
endforeach()
set_tests_properties(volumes.years PROPERTIES COST 300)

agora_test(backup_policy_test
  SOURCES backup_policy_test.cpp
  DEPENDS agora::runtime_backup)

agora_test(transfer_data_test INTEGRATION
  SOURCES transfer_data_test.cpp
  DEPENDS agora::actors_agent_transfer)
target_compile_definitions(transfer_data_test PRIVATE
  AGORA_STAGED_FIXTURE="${PROJECT_SOURCE_DIR}/tests/compatibility/volumes/staged-1.tar.xz")
# It looks for the shim beside itself.
add_dependencies(transfer_data_test agora-shim)
set_target_properties(transfer_data_test PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
