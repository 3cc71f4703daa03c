# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(discovery_integration_test INTEGRATION
  SOURCES etcd_test.cpp haproxy_test.cpp process_test.cpp proxies_test.cpp
          tenants_test.cpp
  DEPENDS agora::runtime_http_server agora::runtime_json
          agora::runtime_messaging agora::runtime_process)
target_compile_definitions(discovery_integration_test PRIVATE
  AGORA_LASTING_FRAMEWORK=""
  AGORA_SERVERS="${PROJECT_SOURCE_DIR}/build/servers"
  AGORA_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
add_dependencies(discovery_integration_test agorad agora agora-shim)
