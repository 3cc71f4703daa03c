# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/sandbox_reader ACTORS
  SOURCES file_cursor.cpp file_follower_actor.cpp sandbox_reader_actor.cpp
  DEPENDS agora::actors_client)
target_compile_options(agora_actors_sandbox_reader PRIVATE ${AGORA_COLD_CODE})
