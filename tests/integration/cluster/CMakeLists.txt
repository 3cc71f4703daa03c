# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test_program(lasting-framework
  SOURCES lasting_framework.cpp
  DEPENDS agora::framework)
agora_test_program(gated-executor
  SOURCES gated_executor.cpp
  DEPENDS agora::actors_executor)

agora_test(cluster_integration_test INTEGRATION
  SOURCES ../faults/own_namespaces.cpp admin_tool_test.cpp bad_host_test.cpp
          bad_input_test.cpp custom_executor_test.cpp durable_batch_test.cpp
          failure_test.cpp fetcher_test.cpp framework_failover_test.cpp
          gone_agent_test.cpp log_admin_test.cpp lone_founder_test.cpp
          masters_test.cpp orphan_test.cpp restore_test.cpp
          sandbox_collection_test.cpp task_processes_test.cpp
  DEPENDS agora::runtime_messaging agora::runtime_process)
target_compile_definitions(cluster_integration_test PRIVATE
  AGORA_GATED_EXECUTOR="$<TARGET_FILE:gated-executor>"
  AGORA_LASTING_FRAMEWORK="$<TARGET_FILE:lasting-framework>")
add_dependencies(cluster_integration_test agorad agora agora-shim
                 gated-executor lasting-framework)
