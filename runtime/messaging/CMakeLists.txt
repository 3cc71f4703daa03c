# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/messaging ACTORS
  SOURCES address.cpp far_handles.cpp node_dialer.cpp node_network.cpp
          parcel_stream.cpp peer_connection.cpp raw_stream.cpp session_admission.cpp
          tcp_gate.cpp tcp_link_actor.cpp tcp_socket.cpp wire_format.cpp
          first_exchange.cpp first_reachable.cpp loopback_pump.cpp
          http_redirect.cpp relay_client.cpp seen_masters.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_security
          agora::runtime_json agora::runtime_workers)
