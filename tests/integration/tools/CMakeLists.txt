# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(tools_integration_test INTEGRATION
  SOURCES command_lines_test.cpp local_cluster_test.cpp local_services_test.cpp
          node_end_test.cpp
  DEPENDS agora::runtime_base agora::runtime_node)
add_dependencies(tools_integration_test agora agora-shim agorad)
target_compile_definitions(tools_integration_test PRIVATE
  AGORA_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

agora_test(cluster_client_integration_test INTEGRATION
  SOURCES cluster_client_test.cpp
  DEPENDS agora::actors_gateway agora::runtime_node agora::tools_agora_client)
