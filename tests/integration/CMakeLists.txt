# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(cluster)
add_subdirectory(discovery)
# Networks, disks and clocks fail by the clock of the wall: sanitized programs are
# too slow for that, and do not start with another library below them.
if(AGORA_TEST_PATIENCE EQUAL 1)
  add_subdirectory(faults)
endif()
add_subdirectory(http)
add_subdirectory(load)
add_subdirectory(messaging)
add_subdirectory(node)
add_subdirectory(process)
add_subdirectory(services)
add_subdirectory(storage)
add_subdirectory(tools)
