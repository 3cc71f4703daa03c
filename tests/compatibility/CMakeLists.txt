# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# What earlier releases wrote, and what was written against them: see README.md.
agora_test(compatibility_test INTEGRATION
  SOURCES stored_data_test.cpp
  DEPENDS agora::runtime_messaging
  TIMEOUT 120)
target_compile_definitions(compatibility_test PRIVATE
  AGORA_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/data"
  AGORA_LASTING_FRAMEWORK="")
add_dependencies(compatibility_test agora agora-shim agorad)

if(AGORA_INSTALL)
  add_test(NAME compatibility.framework_0_1
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_framework
            ${CMAKE_CURRENT_SOURCE_DIR}/framework-0.1 ${PROJECT_BINARY_DIR}
            -G ${CMAKE_GENERATOR}
            -D CMAKE_CXX_FLAGS=${CMAKE_CXX_FLAGS}
            -D CMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER})
  set_tests_properties(compatibility.framework_0_1 PROPERTIES
    TIMEOUT 600 LABELS install)
endif()
