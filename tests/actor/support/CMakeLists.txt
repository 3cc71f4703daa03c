# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(support_actor_test
  SOURCES deterministic_actors_test.cpp
  DEPENDS agora::runtime_messaging)
