# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test_program(node-sample SOURCES node_sample.cpp DEPENDS agora::runtime_node)
agora_test(node_integration_test INTEGRATION
  SOURCES node_program_test.cpp
  DEPENDS agora::runtime_node)
target_compile_definitions(node_integration_test PRIVATE
  AGORA_NODE_SAMPLE="$<TARGET_FILE:node-sample>")
add_dependencies(node_integration_test node-sample)
