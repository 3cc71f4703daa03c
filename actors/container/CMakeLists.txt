# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/container ACTORS
  SOURCES container_config.cpp container_machine.cpp container_secrets.cpp
          trial_config.cpp
  DEPENDS agora::runtime_process agora::runtime_resources
          agora::runtime_security agora::runtime_validation)
