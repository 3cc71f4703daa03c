# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_executable(store_process store_process.cpp)
set_target_properties(store_process PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
target_link_libraries(store_process PRIVATE agora::storage_store
                      agora_compile_options)

agora_test(storage_integration_test INTEGRATION
  SOURCES store_damage_test.cpp store_limits_test.cpp store_migration_test.cpp
          incomplete_copy_test.cpp
  DEPENDS agora::storage_store)
target_compile_definitions(storage_integration_test PRIVATE
  AGORA_OLD_FORMATS="${CMAKE_CURRENT_SOURCE_DIR}"
  AGORA_STORE_PROCESS="$<TARGET_FILE:store_process>")
add_dependencies(storage_integration_test store_process)
