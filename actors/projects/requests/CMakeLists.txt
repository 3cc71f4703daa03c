# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/projects_requests
  SOURCES request_book.cpp request_machine.cpp
  DEPENDS agora::compose_proto agora::runtime_base)

agora_library(actors/projects ACTORS
  SOURCES projects_actor.cpp
  DEPENDS agora::actors_projects_requests agora::runtime_workers)

foreach(cold agora_actors_projects_requests agora_actors_projects)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
