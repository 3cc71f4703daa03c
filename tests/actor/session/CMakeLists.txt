# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_session_actor_test
  SOURCES connector_actor_test.cpp session_actor_test.cpp
  DEPENDS agora::actors_gateway)
