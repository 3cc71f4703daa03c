# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(services_integration_test INTEGRATION
  SOURCES app_commands_test.cpp balancer_clients_test.cpp clients_test.cpp
          failover_test.cpp health_checks_test.cpp resident_test.cpp
          sharing_test.cpp
  DEPENDS agora::runtime_http_server agora::runtime_json
          agora::runtime_messaging agora::runtime_process)
target_compile_definitions(services_integration_test PRIVATE
  AGORA_LASTING_FRAMEWORK=""
  AGORA_MARATHON_CLIENT="${CMAKE_CURRENT_SOURCE_DIR}/marathon_client.py"
  AGORA_SERVERS="${PROJECT_SOURCE_DIR}/build/servers/usr"
  AGORA_SERVER_LIBRARIES="${PROJECT_SOURCE_DIR}/build/servers/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}"
  AGORA_PROMETHEUS="${PROJECT_SOURCE_DIR}/build/servers/usr/bin/prometheus")
add_dependencies(services_integration_test agorad agora agora-shim)
