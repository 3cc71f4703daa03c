# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Registers the tests that start real processes, each in its own namespaces.

set(AGORA_ISOLATED ${PROJECT_SOURCE_DIR}/tests/support/isolated)
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES
             ${PROJECT_SOURCE_DIR}/tests/support/host_ports.cmake)

# agora_suite(<name> [TIMEOUT s] [COST s] [LABEL label] [IMPORTS folder...]
#             [ENVIRONMENT NAME=VALUE...] [COMMAND argument...])
#
# The suite `jobs.retry` runs retry_test.py of the current folder, unless it has
# a COMMAND. Python finds the modules of tests/support and of IMPORTS, which are
# relative to tests/. The exit status 77 means skipped. COST is roughly how long
# the suite takes: the longest start first.
function(agora_suite name)
  # The defaults come first, so that the caller's values replace them.
  cmake_parse_arguments(arg "" "TIMEOUT;COST;LABEL" "IMPORTS;ENVIRONMENT;COMMAND"
    TIMEOUT 600 COST 20 LABEL integration IMPORTS support ${ARGN})
  if(NOT arg_COMMAND)
    string(REGEX REPLACE ".*\\." "" module ${name})
    set(arg_COMMAND /usr/bin/python3 -B -m unittest ${module}_test)
  endif()
  set(path)
  foreach(folder ${arg_IMPORTS})
    cmake_path(SET folder NORMALIZE ${PROJECT_SOURCE_DIR}/tests/${folder})
    list(APPEND path ${folder})
  endforeach()
  list(JOIN path : path)
  list(APPEND arg_ENVIRONMENT PYTHONPATH=${path}
       AGORA_BIN_DIR=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
  math(EXPR timeout "${arg_TIMEOUT} * ${AGORA_TEST_PATIENCE}")
  add_test(NAME ${name} COMMAND ${AGORA_ISOLATED} ${arg_COMMAND}
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    TIMEOUT ${timeout} COST ${arg_COST} LABELS ${arg_LABEL} SKIP_RETURN_CODE 77
    RESOURCE_GROUPS host_ports:1 ENVIRONMENT "${arg_ENVIRONMENT}")
endfunction()
