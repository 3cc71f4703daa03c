# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/checkpoint ACTORS
  SOURCES agent_checkpoint.cpp checkpoint_failure.cpp checkpoint_keys.cpp
          checkpoint_journal.cpp checkpoint_writer_actor.cpp
  DEPENDS agora::actors_session agora::storage_store)
