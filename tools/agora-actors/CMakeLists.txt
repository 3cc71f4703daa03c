# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(tools/agora_actors_operator
  SOURCES service.cpp service_definitions.cpp service_handler.cpp
          service_routes.cpp service_view.cpp
  DEPENDS agora::framework)
agora_program(agora-actors SOURCES main.cpp
  DEPENDS agora::tools_agora_actors_operator)
agora_use_pch(agora-actors)
foreach(cold agora_tools_agora_actors_operator agora-actors)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
