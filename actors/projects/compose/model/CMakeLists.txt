# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/projects_compose_model
  SOURCES compose_model.cpp dockerfile.cpp
          file_loader.cpp interpolation.cpp node.cpp
          project_rules.cpp scalars.cpp served_ports.cpp service_names.cpp
          short_syntax.cpp
          type_table.cpp typed_walks.cpp
  DEPENDS agora::runtime_node agora::runtime_yaml)
target_compile_options(agora_actors_projects_compose_model PRIVATE ${AGORA_COLD_CODE})
