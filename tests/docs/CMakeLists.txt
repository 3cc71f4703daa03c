# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The code in docs/ is compiled, and run, exactly as it stands there.
set(document ${PROJECT_SOURCE_DIR}/docs/frameworks/scheduler-actors.md)

# documented_code(<name of the block>): makes it a file of this build.
function(documented_code block)
  add_custom_command(
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${block}
    COMMAND ${CMAKE_COMMAND} -D DOCUMENT=${document} -D BLOCK=${block}
            -D OUTPUT=${CMAKE_CURRENT_BINARY_DIR}/${block}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/extract_code.cmake
    DEPENDS ${document} extract_code.cmake
    VERBATIM)
endfunction()

documented_code(hello_framework.cpp)
agora_test_program(documented_hello_framework
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/hello_framework.cpp
  DEPENDS agora::framework)

documented_code(counting_framework.cpp)
agora_test_program(documented_counting_framework
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/counting_framework.cpp
  DEPENDS agora::framework)

documented_code(shout_executor.cpp)
agora_test_program(documented_shout_executor
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/shout_executor.cpp
  DEPENDS agora::framework)

documented_code(asking_framework.cpp)
documented_code(shout_task.cpp)
agora_test_program(documented_asking_framework
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/asking_framework.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/shout_task.cpp
  DEPENDS agora::framework)

agora_test_program(failing_framework
  SOURCES failing_framework.cpp DEPENDS agora::framework)
agora_suite(docs.executors_work_as_documented
  COMMAND /usr/bin/python3 -B -m unittest executors_test)

documented_code(coming_back.cpp)
documented_code(failing_handler.cpp)
agora_library(tests/documented_pieces
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/coming_back.cpp
          ${CMAKE_CURRENT_BINARY_DIR}/failing_handler.cpp
  DEPENDS agora::framework)
agora_test_code(agora_tests_documented_pieces)

add_test(NAME docs.every_block_is_compiled
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_blocks ${document}
          ${CMAKE_CURRENT_SOURCE_DIR}/CMakeLists.txt)
agora_suite(docs.framework_runs_as_documented
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_documented_framework
          ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}
          $<TARGET_FILE:documented_hello_framework>
          $<TARGET_FILE:documented_counting_framework>)
agora_suite(docs.discovery_runs_as_documented
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_documented_discovery
          ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${PROJECT_SOURCE_DIR})
add_test(NAME docs.links_lead_somewhere
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_links ${PROJECT_SOURCE_DIR})
add_test(NAME docs.cells_hold_no_paragraph
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check_cells ${PROJECT_SOURCE_DIR})
add_test(NAME docs.events_are_listed
  COMMAND /usr/bin/python3 -B -m unittest events_test
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME docs.first_pages_are_short_and_true
  COMMAND /usr/bin/python3 -B -m unittest first_pages_test
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(docs.every_block_is_compiled docs.links_lead_somewhere
  docs.cells_hold_no_paragraph docs.events_are_listed
  docs.first_pages_are_short_and_true PROPERTIES
  TIMEOUT 600 LABELS unit)

agora_suite(docs.tutorial_runs_as_documented IMPORTS containers
  COMMAND /usr/bin/python3 -B -m unittest tutorial_test)

set(document ${PROJECT_SOURCE_DIR}/docs/frameworks/task-paths.md)
documented_code(named_framework.cpp)
agora_test_program(documented_named_framework
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/named_framework.cpp
  DEPENDS agora::framework)
agora_suite(docs.paths_work_as_documented
  ENVIRONMENT FRAMEWORK=$<TARGET_FILE:documented_named_framework>
  COMMAND /usr/bin/python3 -B -m unittest task_paths_test)
