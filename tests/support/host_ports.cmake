# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# ctest reads this at each start. Without namespaces, the suites' agents would
# offer the same host ports, so the suites take turns at the resource
# `host_ports`. ctest ignores that resource unless it has this specification.
execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/isolated --available
                RESULT_VARIABLE lacks_namespaces)
if(lacks_namespaces)
  set(CTEST_RESOURCE_SPEC_FILE ${CMAKE_CURRENT_LIST_DIR}/host_ports.json)
endif()
