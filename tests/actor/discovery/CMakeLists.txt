# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_discovery_actor_test
  SOURCES host_follower_test.cpp
  DEPENDS agora::actors_discovery_outputs)
