# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/shipping ACTORS
  SOURCES delivery_machine.cpp log_shipper.cpp otlp_messages.cpp
          shipped_sources.cpp shipping_report.cpp
  DEPENDS agora::actors_agent_sandbox agora::otlp_proto agora::runtime_contract
          agora::runtime_http_client agora::runtime_logs agora::runtime_workers)
