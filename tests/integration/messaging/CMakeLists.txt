# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(messaging_integration_test INTEGRATION
  SOURCES messaging_test.cpp peer_connection_test.cpp
  DEPENDS agora::actors_gateway agora::runtime_node)
