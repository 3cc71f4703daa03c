# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_program(agora-word-count
  SOURCES main.cpp
  DEPENDS agora::actors_frameworks_word_count agora::runtime_node)
agora_use_pch(agora-word-count)
