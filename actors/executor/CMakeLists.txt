# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/executor ACTORS
  SOURCES command_executor_actor.cpp command_task_machine.cpp
          executor_driver_actor.cpp executor_driver_machine.cpp
          executor_program.cpp output_file.cpp
  DEPENDS agora::actors_container agora::actors_session agora::runtime_node
          agora::runtime_validation spdlog::spdlog)
