# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_package(OpenSSL 3 REQUIRED)

agora_library(runtime/security
  SOURCES access_guard.cpp authorization.cpp certificates.cpp
          client_credentials.cpp cluster_key.cpp crypto.cpp private_file.cpp pinned_token.cpp
          tls.cpp tls_acceptor.cpp tls_resumption.cpp
          audit_queue.cpp handshake_queue.cpp http_certificate.cpp
          revoked_servers.cpp security_counters.cpp served_names.cpp
          app_certificates.cpp relay_trust.cpp sha256_stream.cpp
          project_access.cpp plain_clients.cpp
  DEPENDS agora::proto agora::runtime_base OpenSSL::SSL spdlog::spdlog
          Threads::Threads agora::runtime_contract)
target_compile_options(agora_runtime_security PRIVATE ${AGORA_COLD_CODE})

agora_library(runtime/security_values
  SOURCES private_values.cpp
  DEPENDS agora::runtime_security agora::runtime_yaml)
