# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
list(TRANSFORM files REPLACE "_test.py$" "" OUTPUT_VARIABLE suites)
foreach(suite ${suites})
  agora_suite(jobs.${suite} IMPORTS security services)
endforeach()
