# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# `tools/test-long network` also runs the measurements.
foreach(suite local traffic faults encryption problems compose rules
              exposure balancer builds kept_images primary)
  agora_suite(network.${suite} TIMEOUT 900
    COMMAND /usr/bin/python3 -B run.py ${suite}
            --bin ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()

agora_test(network_kernel_test INTEGRATION
  SOURCES many_peers_test.cpp task_links_test.cpp
  DEPENDS agora::actors_agent_network_driver agora::runtime_node)
