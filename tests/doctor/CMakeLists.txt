# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
math(EXPR timeout "240 * ${AGORA_TEST_PATIENCE}")
foreach(suite drill findings secure_cluster upgrade)
  add_test(NAME doctor.${suite}
           COMMAND /usr/bin/python3 -B -m unittest ${suite}_test
           WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(doctor.${suite} PROPERTIES
    TIMEOUT ${timeout} LABELS integration ${uses_default_ports}
    ENVIRONMENT "AGORA_BIN_DIR=${CMAKE_RUNTIME_OUTPUT_DIRECTORY};PYTHONPATH=../support:../services:../security")
endforeach()
# The master drills at a low priority. Beside other tests, an instrumented
# program would not even start in time.
if(AGORA_TEST_PATIENCE GREATER 1)
  set_tests_properties(doctor.drill PROPERTIES RUN_SERIAL ON)
endif()
