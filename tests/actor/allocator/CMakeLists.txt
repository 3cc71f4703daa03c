# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(allocator_actor_test
  SOURCES allocator_actor_test.cpp
  DEPENDS agora::actors_allocator_actor)
