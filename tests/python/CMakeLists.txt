# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
list(TRANSFORM files REPLACE "_test.py$" "" OUTPUT_VARIABLE suites)
foreach(suite ${suites})
  # `tools/setup python` makes this environment.
  agora_suite(python.${suite} IMPORTS ../tools/python api security schemas
    COMMAND ${PROJECT_SOURCE_DIR}/build/python/bin/python -B
            -m unittest ${suite}_test)
endforeach()
