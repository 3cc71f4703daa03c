# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/session ACTORS
  SOURCES connector_actor.cpp dial_backoff.cpp known_masters.cpp leader_choice.cpp
          master_sessions.cpp session_actor.cpp session_machine.cpp
  DEPENDS agora::runtime_messaging agora::runtime_resources
          agora::storage_store agora::storage_log)
