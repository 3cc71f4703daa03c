# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(runtime_security_test
  SOURCES access_guard_test.cpp cluster_key_test.cpp tls_test.cpp
          handshakes_test.cpp
          oidc_test.cpp private_values_test.cpp
  DEPENDS agora::runtime_http_server agora::runtime_oidc
          agora::runtime_security)
