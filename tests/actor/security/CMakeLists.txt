# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_security_actor_test
  SOURCES security_actor_test.cpp
  DEPENDS agora::actors_security)
