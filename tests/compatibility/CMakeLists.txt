# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# What earlier releases wrote, and what was written against them: see README.md.
agora_test(compatibility_test INTEGRATION
  SOURCES stored_data_test.cpp
  DEPENDS agora::runtime_messaging agora::storage_cluster agora::storage_log
          agora::actors_agent_checkpoint)
target_compile_definitions(compatibility_test PRIVATE
  AGORA_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/data"
  AGORA_LASTING_FRAMEWORK="")
add_dependencies(compatibility_test agora agora-shim agorad)

agora_suite(compatibility.release_window)
