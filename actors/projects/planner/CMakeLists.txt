# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# The steps of a request: plain C++ around blocking calls.
agora_library(actors/projects_planner
  SOURCES bind_checks.cpp deployed_project.cpp event_writer.cpp image_choice.cpp
          image_inspector.cpp job_images.cpp operated_services.cpp project_eraser.cpp
          project_release.cpp project_remover.cpp project_rules.cpp
          project_secrets.cpp project_steps.cpp release_client.cpp
          removal_steps.cpp settings_steps.cpp temporary_job.cpp up_checks.cpp
          up_planner.cpp up_steps.cpp
  DEPENDS agora::actors_projects_compose_translation agora::network_proto
          agora::runtime_security)
target_compile_options(agora_actors_projects_planner PRIVATE ${AGORA_COLD_CODE})
